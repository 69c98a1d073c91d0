export function findProgram(program: string): string | undefined
export function requirePrograms(packages: Readonly<Record<string, string>>): void
