// Types for the msgpackr build that never generates code from data. The package declares none for that entry point.
declare module 'msgpackr/index-no-eval' {
  export { Packr, Unpackr } from 'msgpackr'
}
