/** The scripts that `hearsay completion` prints. */

export const shells = ['bash', 'zsh', 'fish'] as const

export type Shell = (typeof shells)[number]

/** The completion script for each shell. Each calls `hearsay complete`. */
export const shellScripts = {
  bash: `# Completes hearsay and hearsayd in bash.
_hearsay() {
  local candidate
  COMPREPLY=()
  while IFS= read -r candidate; do
    COMPREPLY+=("$candidate")
  done < <(hearsay complete bash "\${COMP_LINE:0:COMP_POINT}" 2>/dev/null)
  # A flag that ends with = goes on with its value.
  if [[ \${#COMPREPLY[@]} -eq 1 && \${COMPREPLY[0]} == *= ]]; then
    compopt -o nospace 2>/dev/null
  fi
}
complete -o default -F _hearsay hearsay hearsayd
`,
  zsh: `#compdef hearsay hearsayd
# Completes hearsay and hearsayd in zsh.
_hearsay() {
  local answer candidate
  local -a found described open opened
  answer="$(hearsay complete zsh "\${(j: :)words[1,CURRENT-1]} $PREFIX" 2>/dev/null)"
  for candidate in "\${(@f)answer}"; do
    [[ -z $candidate ]] && continue
    if [[ \${candidate%%$'\\t'*} == *= ]]; then
      open+=("\${candidate%%$'\\t'*}")
      opened+=("\${candidate//$'\\t'/  }")
    else
      found+=("\${candidate%%$'\\t'*}")
      described+=("\${candidate//$'\\t'/  }")
    fi
  done
  if (( \${#found} + \${#open} == 0 )); then
    compset -P '*='
    _files
    return
  fi
  (( \${#open} )) && compadd -l -S '' -d opened -a open
  (( \${#found} )) && compadd -l -d described -a found
}
if [[ \${funcstack[1]} == _hearsay ]]; then
  _hearsay "$@"
else
  compdef _hearsay hearsay hearsayd
fi
`,
  fish: `# Completes hearsay and hearsayd in fish.
function __hearsay_complete
  set -l found (hearsay complete fish (commandline -cp | string collect) 2>/dev/null)
  if test (count $found) -gt 0
    printf '%s\\n' $found
  else
    __fish_complete_path (commandline -ct)
  end
end
complete -c hearsay -f -a '(__hearsay_complete)'
complete -c hearsayd -f -a '(__hearsay_complete)'
`,
} as const
