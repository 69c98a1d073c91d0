// Formats changelog entries for Changesets. Its default begins each with a commit, which means nothing to a user.

export default {
  /** @param {{ summary: string }} changeset */
  getReleaseLine: async ({ summary }) => `- ${summary.trim().replaceAll(/\n(?=.)/g, '\n  ')}`,
  // All packages share one version, so an updated dependency is no news.
  getDependencyReleaseLine: async () => '',
}
