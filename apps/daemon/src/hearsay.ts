#!/usr/bin/env node
import { command } from './command.ts'
import { exitWith, processIo } from './process.ts'

void exitWith('hearsay', command(process.argv.slice(2), processIo('hearsay')))
