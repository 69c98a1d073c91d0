# Keeps a pull request open that turns the changesets into versions and changelogs. When that is merged, the packages are published with
# provenance: the registry shows which commit and which run of this file they are from. This workflow is a trusted publisher of each package, so that
# there is no token to keep. The first release needs one: see CONTRIBUTING.md.
name: Release
on:
  push: { branches: [main] }
concurrency: release
permissions:
  contents: write
  pull-requests: write
  id-token: write
jobs:
  release:
    if: github.repository_owner != '' && !github.event.repository.fork
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0 }
      # Its cache would need pnpm, which is not installed yet.
      - uses: actions/setup-node@v5
        with: { node-version: 24, package-manager-cache: false }
      - run: npm install --global npm@11 $(node -p "require('./package.json').packageManager")
      - run: pnpm install --frozen-lockfile
      # What a git URL with #packed installs: docs/install.md.
      - run: pnpm run pack --branch packed && git push origin 'refs/heads/packed*:refs/heads/packed*'
      - uses: actions/setup-go@v6
        with: { go-version: stable, cache: false }
      # Without changesets, the next step publishes, so the gate must pass first. It needs root.
      - if: hashFiles('.changeset/*.md', '!.changeset/README.md') == ''
        run: sudo env "PATH=$PATH" bash .ci/run && sudo chown -hR "$USER" .
      - uses: changesets/action@v1
        with:
          version: pnpm run version-packages
          publish: pnpm run release
          title: "Release"
        env:
          GITHUB_TOKEN: ${{ secrets.GITHUB_TOKEN }}
          # Without this secret the action publishes as a trusted publisher.
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
          NPM_CONFIG_PROVENANCE: "true"
