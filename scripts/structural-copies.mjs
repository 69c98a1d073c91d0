// Structural copies of exported types, as source text for the type checker. A copy that compiled with a release must still compile.
//
//   literal   an object with exactly the public members that the type had, such as a test double
//   spread    `{ ...value }`, plus the methods and getters of a class, which a spread leaves out

import ts from 'typescript'
import { isOwn } from './public-api.mjs'

/**
 * The copies that a program might make of a type: `{ kind, of, keys }`. `keys` are the members that it writes out. `of` is the type of
 * the original, `T` or one variant of a union.
 */
export function copiesOf(checker, type) {
  return (type.isUnion() ? type.types : [type]).flatMap((variant) => {
    if (!(variant.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection))) return []
    const members = checker.getPropertiesOfType(variant).filter(isPublic)
    if (!members.some(isOwn)) return []
    const of = type.isUnion() ? variantOf(checker, members) : 'T'
    const keysOf = (some) => some.map(keyOf).sort().join(', ')
    return [
      { kind: 'literal', of, keys: keysOf(members) },
      { kind: 'spread', of, keys: keysOf(members.filter(isOnPrototype)) },
    ]
  })
}

/** One line for each copy, which also has `entry`, `name` and `typeParameters` of its type. A literal may be given `extraKeys`. */
export function programOf(copies) {
  const lines = copies.map(({ entry, name, typeParameters = 0, kind, of, keys, extraKeys = [] }) => {
    const typeArguments = typeParameters > 0 ? `<${Array(typeParameters).fill('any')}>` : ''
    const picked = `pick(value, [${keys}], ${JSON.stringify(extraKeys)})`
    const copy = kind === 'spread' ? `{ ...value, ...pick(value, [${keys}], []) }` : picked
    return `{ type T = import('${entry}').${name}${typeArguments}; (value: ${of}) => { const copy = ${copy}; const _: T = copy } }`
  })
  return [...lines, PICK].join('\n')
}

const PICK = `declare function pick<V, K extends keyof V = never, Extra extends string = never>(
  value: V, keys: K[], extraKeys: Extra[],
): Pick<V, K | (Extra & keyof V)>`

/** The copies that do not compile, each with the compiler's message. `diagnostics` are those of `programOf(copies)`. */
export function failuresOf(copies, diagnostics) {
  return new Map(
    diagnostics.map(({ file, start, messageText }) => [
      copies[file.getLineAndCharacterOfPosition(start).line],
      ts.flattenDiagnosticMessageText(messageText, '\n').split('\n').at(-1).trim(),
    ]),
  )
}

/** Selects a variant of the union `T` by its required members and their literal types. */
function variantOf(checker, members) {
  const required = members.filter(({ flags }) => !(flags & ts.SymbolFlags.Optional))
  const literals = required.flatMap((member) => {
    const type = checker.getTypeOfSymbol(member)
    const isLiteral = (type.isUnion() ? type.types : [type]).every(({ flags }) => flags & ts.TypeFlags.Literal)
    return isLiteral ? `${keyOf(member)}: ${checker.typeToString(type, undefined, LITERAL_FORMAT)}` : []
  })
  const names = required.map((member) => `[${keyOf(member)}]: unknown`)
  return `Extract<T, { ${names.join(', ')} }> & { ${literals.join(', ')} }`
}

const LITERAL_FORMAT =
  ts.TypeFormatFlags.NoTruncation |
  ts.TypeFormatFlags.InTypeAlias |
  ts.TypeFormatFlags.UseSingleQuotesForStringLiteralType

const symbolNameOf = (member) => /^__@(\w+)@\d+$/.exec(member.name)?.[1]

const keyOf = (member) => (symbolNameOf(member) ? `Symbol.${symbolNameOf(member)}` : `'${member.name}'`)

/** Whether a program can name the member. Brand symbols, which only distinguish types, cannot be named. */
function isPublic(member) {
  if (symbolNameOf(member)) return symbolNameOf(member) in Symbol
  const modifiers = member.valueDeclaration ? ts.getCombinedModifierFlags(member.valueDeclaration) : 0
  return !/^(__)?#/.test(member.name) && !(modifiers & ts.ModifierFlags.NonPublicAccessibilityModifier)
}

const isOnPrototype = ({ flags, declarations }) =>
  flags & (ts.SymbolFlags.Method | ts.SymbolFlags.Accessor) && declarations.some(({ parent }) => ts.isClassLike(parent))
