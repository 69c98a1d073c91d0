# Keeps a pull request open that turns the changesets into versions and changelogs. When that is merged, the packages
# are published. This workflow is a trusted publisher of each package, so it needs no npm token. The first release is
# by hand: see CONTRIBUTING.md.
name: Release
on:
  push: { branches: [main] }
concurrency: release
permissions:
  contents: read
jobs:
  test:
    if: github.repository_owner != '' && !github.event.repository.fork
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      # Its cache would need pnpm, which is not installed yet.
      - uses: actions/setup-node@v7
        with: { node-version: 26, package-manager-cache: false }
      # Also installs the dependencies.
      - run: npm test
      - run: npm run lint
      - run: npm run typecheck
  release:
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: write
      pull-requests: write
      id-token: write
    steps:
      # Fetches every branch, so that the packed branches continue from their last commits.
      - uses: actions/checkout@v7
        with: { fetch-depth: 0 }
      - uses: actions/setup-node@v7
        with: { node-version: 26, package-manager-cache: false }
      - run: npm install --global npm@12 "$(node -p "require('./package.json').packageManager")"
      - run: pnpm install --frozen-lockfile
      # What a git URL with #packed installs: docs/install.md.
      - run: pnpm run pack --branch packed && git push origin 'refs/heads/packed*:refs/heads/packed*'
      # Pushes a tag and creates a GitHub release for each package that Changesets lists in $CHANGESETS_OUTPUT.
      - uses: changesets/action@v2
        with:
          version-script: pnpm run version-packages
          publish-script: pnpm run release
          pr-title: Release
        env:
          # npm rejects provenance from a repository that is not public.
          NPM_CONFIG_PROVENANCE: ${{ github.event.repository.visibility == 'public' }}
