import { defineProject } from 'vitest/config'
import { shared, usual } from '../../vitest.shared.ts'

export default defineProject({ ...shared, test: { ...usual, name: 'ring-stores' } })
