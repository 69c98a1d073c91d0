export const nightlyFiles: readonly string[]
