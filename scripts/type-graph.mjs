// Describes the types of exported values as JSON, so that a release can be compared without compiling it again.
//
// A type is a list of its union's variants. A variant is a primitive's text, such as `string`, `"udp"` or `any`, or the
// index of an object type in `objects`. An object type has these fields, each only if it applies:
//
//   name          its declared name
//   typeArguments those of a library's type, such as `Promise`, whose members are not described
//   members       the type of each member that a program can name
//   optional      the optional members
//   inherited     the methods and getters of a class, which `{ ...value }` leaves out
//   isNominal     whether it has private members or a brand, so that only hearsay can create it
//   signatures    `{ parameters, minimum, result }` for each way to call or construct it

import ts from 'typescript'
import { isInternal } from './public-api.mjs'

const { ObjectFlags, SymbolFlags, TypeFlags } = ts

/** Returns `{ roots, objects }` for a list of `[name, symbol]`. `roots` has the type of each name. */
export function typeGraph(checker, values) {
  const indexes = new Map()
  const roots = Object.fromEntries(values.map(([name, symbol]) => [name, typeOf(symbol)]))
  // Iteration also visits the types that are found on the way.
  return { roots, objects: Array.from(indexes.keys(), describe) }

  function typeOf(symbol) {
    return variantsOf(checker.getTypeOfSymbol(symbol))
  }

  function variantsOf(given) {
    const type = given.flags & TypeFlags.Instantiable ? checker.getBaseConstraintOfType(given) : given
    if (!type || type.flags & (TypeFlags.Any | TypeFlags.Unknown)) return ['any']
    if (type.flags & TypeFlags.Never) return []
    if (type.isUnion()) return [...new Set(type.types.flatMap(variantsOf))]
    if (type.isLiteral() && typeof type.value !== 'object') return [JSON.stringify(type.value)]
    if (!(type.flags & (TypeFlags.Object | TypeFlags.Intersection))) return [checker.typeToString(type)]
    const branded = type.types?.find(({ flags }) => flags & (TypeFlags.Number | TypeFlags.String))
    if (branded) return [`${checker.typeToString(branded)} & brand`]
    // A generic method that returns its own class would otherwise yield new instantiations forever.
    const isGeneric = !isOfLibrary(type) && argumentsOf(type).some(({ flags }) => flags & TypeFlags.Instantiable)
    const object = isGeneric ? type.target : type
    if (!indexes.has(object)) indexes.set(object, indexes.size)
    return [indexes.get(object)]
  }

  function argumentsOf(type) {
    if (!(type.objectFlags & ObjectFlags.Reference)) return []
    return checker.getTypeArguments(type).slice(0, type.target.typeParameters?.length ?? 0)
  }

  function isOfLibrary(type) {
    const isNamed = type.symbol?.flags & (SymbolFlags.Class | SymbolFlags.Interface)
    return checker.isTupleType(type) || (isNamed && isFromLibrary(type.symbol))
  }

  function describe(type) {
    if (isOfLibrary(type))
      return { name: type.symbol?.name ?? 'Array', typeArguments: argumentsOf(type).map(variantsOf) }
    // A required internal member counts: the declarations lack it, but the code relies on it.
    const all = checker.getPropertiesOfType(type).filter((each) => !(isInternal(each) && isOptional(each)))
    const named = all.filter((each) => isNameable(each) && !(each.flags & SymbolFlags.Prototype))
    const members = [
      ...named.map((each) => [keyOf(each), isFromLibrary(each) || isInternal(each) ? ['any'] : typeOf(each)]),
      ...checker.getIndexInfosOfType(type).map((index) => [ANY_KEY, variantsOf(index.type)]),
    ]
    const signatures = [...type.getCallSignatures(), ...type.getConstructSignatures()]
    return {
      name: [type.aliasSymbol?.name, type.symbol?.name].find((name) => /^[A-Z]/.test(name)),
      members: ifAny(members) && Object.fromEntries(members),
      optional: ifAny(named.filter(isOptional).map(keyOf)),
      inherited: ifAny(named.filter(isInherited).map(keyOf)),
      isNominal: all.some((each) => !isNameable(each) && !isOptional(each)) || undefined,
      signatures: ifAny(signatures.filter((each) => !isInternal(each)).map(describeSignature)),
    }
  }

  function describeSignature(signature) {
    const { parameters, minArgumentCount: minimum } = signature
    return { parameters: parameters.map(typeOf), minimum, result: variantsOf(signature.getReturnType()) }
  }
}

/** The member that stands for an index signature. */
export const ANY_KEY = '[key]'

const ifAny = (list) => (list.length > 0 ? list : undefined)

const isFromLibrary = ({ declarations }) => declarations?.[0]?.getSourceFile().fileName.includes('/node_modules/')

const isOptional = ({ flags }) => Boolean(flags & SymbolFlags.Optional)

const symbolNameOf = (member) => /^__@(\w+)@\d+$/.exec(member.name)?.[1]

const keyOf = (member) => (symbolNameOf(member) ? `[Symbol.${symbolNameOf(member)}]` : member.name)

/** Whether a program can name the member. Brand symbols, which only distinguish types, cannot be named. */
function isNameable(member) {
  if (symbolNameOf(member)) return symbolNameOf(member) in Symbol
  const modifiers = member.valueDeclaration ? ts.getCombinedModifierFlags(member.valueDeclaration) : 0
  return !/^(__)?#/.test(member.name) && !(modifiers & ts.ModifierFlags.NonPublicAccessibilityModifier)
}

const isInherited = ({ declarations = [] }) =>
  declarations.some((each) => ts.isFunctionLike(each) && ts.isClassLike(each.parent))
