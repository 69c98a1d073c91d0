/** All checks of `hearsay doctor`. */
import type { Survey } from './facts.ts'
import { byUrgency, type Finding } from './findings.ts'
import { checkMembers, liveMembersOf } from './member-checks.ts'
import { checkMerge } from './merge-checks.ts'
import { checkPlacement } from './placement-checks.ts'
import { checkRings } from './ring-checks.ts'

/** The findings and notes of a survey, the most urgent first. */
export const checkSurvey = (survey: Survey): readonly Finding[] =>
  byUrgency([
    ...checkRings(survey.rings, liveMembersOf(survey)),
    ...checkMembers(survey),
    ...checkMerge(survey),
    ...checkPlacement(survey),
    ...checkCompleteness(survey),
  ])

function checkCompleteness({ unaskedCount }: Survey): readonly Finding[] {
  if (unaskedCount === 0) return []
  return [
    {
      code: 'SURVEY_INCOMPLETE',
      severity: 'warning',
      summary: `${unaskedCount} addresses were not queried because the cluster exceeds doctor's member limit`,
      details: [],
      remedy: 'Pass the most important members as seeds, which are queried first.',
    },
  ]
}
