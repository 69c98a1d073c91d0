import { defineProject } from 'vitest/config'
import { nativeSources, shared, usual } from '../../vitest.shared.ts'

export default defineProject({ ...shared, test: { ...nativeSources, ...usual, name: 'rooms' } })
