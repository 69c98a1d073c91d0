/** Creates the folder with the memberlist of the dskit peers below the root of the checkout. Returns its path. */
export function dskitMemberlist(root: string): string
