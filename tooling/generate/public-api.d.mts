export declare function surfaceProblems(shownNames: ReadonlySet<string>): {
  unshownValues: string[]
  unneededTypes: string[]
  missingTypes: Record<string, string[]>
}
