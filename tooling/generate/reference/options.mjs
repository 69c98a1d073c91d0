// Collects the options from the parameters of the exported functions and classes, and from the profiles.

import { relative, sep } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import ts from 'typescript'
import { root } from '../../bootstrap/checkout.mjs'
import { declared, isInternal, isOwn } from '../public-api.mjs'
import { sentencesOf } from '../sentences.mjs'
import { importSource } from '../source.mjs'

/** The packages that applications use directly, which are listed first. */
const firstPackages = [
  'node',
  'messaging',
  'kv',
  'ring',
  'map',
  'sharding',
  'http',
  'socket.io-adapter',
  'lease',
  'admin',
]
/** Entry points that applications do not import: internal packages and test helpers. */
const left = /^@hearsay\/(cli|config|daemon|runtime|simulator)$|\/(internal|laws|contract|test-kit|dump)$/
/** The most commonly used exports, which are listed first. */
const first = ['createNode', 'HearsayNode', 'Rpc', 'RingRpc', 'Topic', 'KvStore', 'TypedKey', 'CrdtKey', 'Ring']
/** Interfaces that applications implement rather than call. */
const implemented = ['AdminNode', 'AdminRing', 'Disk', 'PostgresJs', 'RingStore', 'SeedProvider', 'TransportSource']
/** Options whose members are not listed: an interface to implement, and the switches that differences.md describes. */
const opaque = ['system', 'policy']
/** The variable name that the manual uses for an instance of each type. */
const objects = {
  HearsayNode: 'node',
  KvStore: 'node.kv',
  SerfNode: 'node.serf',
  Rpc: 'node.rpc(definition)',
  RingRpc: 'ring.rpc(definition)',
  ReplicaRpc: 'shard.rpc(definition)',
}

const { profiles } = await importSource('apps/node/src', 'options.ts')

/** Returns the sections of each package, and adds undocumented options to `problems`. */
export function collectOptions({ checker, exports }, problems) {
  const packages = new Map(firstPackages.map((name) => [name, []]))
  const symbols = [...exports]
    .filter(([entry]) => !left.test(entry))
    .flatMap(([entry, all]) => {
      const internal = new Set(exports.get(`${entry}/internal`)?.map((symbol) => declared(checker, symbol)))
      return all.filter(
        (exported) => !internal.has(declared(checker, exported)) && !implemented.includes(exported.name),
      )
    })
    .sort((a, b) => rank(a) - rank(b))
  for (const exported of symbols)
    for (const { call, about, type } of callsOf(exported)) {
      const options = rowsOf(type, '', call.startsWith('createNode('), about)
      if (options.length === 0) continue
      const place = placeOf(declared(checker, exported)).split(sep)
      const name = place[place.indexOf('src') - 1]
      const sections = packages.get(name) ?? []
      const same = sections.find((section) => isDeepStrictEqual(section.options, options))
      if (same) same.alike.add(call)
      else packages.set(name, [...sections, { call, options, alike: new Set() }])
    }
  return packages

  /** Functions, constructors and methods that take options. */
  function callsOf(exported) {
    const symbol = declared(checker, exported)
    const { name } = exported
    if (isDeprecated(exported) || isDeprecated(symbol) || !isOwn(symbol) || name.endsWith('Error')) return []
    const withOptions = (called, signatures) =>
      signatures.flatMap((signature) => {
        const parameters = signature.parameters.flatMap(expand)
        const last = parameters.at(-1)
        if (!last || !takesOptions(last) || isDeprecated(signature) || isInternal(signature)) return []
        // A destructured parameter has no name.
        const names = parameters.map((each) => (each.name.startsWith('__') ? 'options' : each.name))
        return [{ call: `${called}(${names.join(', ')})`, about: commentOf(signature), type: last.type }]
      })
    const type = symbol.flags & ts.SymbolFlags.Value ? checker.getTypeOfSymbol(symbol) : undefined
    const isObject = symbol.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface)
    const methods = isObject ? checker.getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol)) : []
    const object = objects[name] ?? name.charAt(0).toLowerCase() + name.slice(1)
    return [
      ...withOptions(name, type?.getCallSignatures() ?? []),
      ...methods
        .filter((method) => isOwn(method) && !isInternal(method) && !/^__|#/.test(method.name))
        .flatMap((method) =>
          withOptions(`${object}.${method.name}`, checker.getTypeOfSymbol(method).getCallSignatures()),
        ),
      ...withOptions(`new ${name}`, type?.getConstructSignatures() ?? []),
    ]
  }

  /** Returns the name and type of a parameter. The rest parameter of an `rpc()` method stands for two. */
  function expand(parameter) {
    const type = checker.getTypeOfSymbol(parameter)
    return type.aliasSymbol?.name === 'RequestArguments'
      ? [{ name: 'body' }, { name: 'options', type: type.aliasTypeArguments[1] }]
      : [{ name: parameter.name, type: checker.getNonNullableType(type) }]
  }

  function takesOptions({ name, type }) {
    return [name, type.symbol?.name, type.aliasSymbol?.name].some((each) => /options$/i.test(each))
  }

  /** Returns a table row for each option, including the options in nested groups. */
  function rowsOf(type, prefix, isOfNode, about = '') {
    return checker
      .getPropertiesOfType(type)
      .filter((option) => isOwn(option) && !isInternal(option) && !isDeprecated(option))
      .flatMap((option) => {
        const path = prefix + option.name
        const ofOption = checker.getNonNullableType(checker.getTypeOfSymbol(option))
        // An option that is declared inline in a signature is documented by the comment of the function.
        const isInline = option.declarations[0].parent.kind === ts.SyntaxKind.TypeLiteral && prefix === ''
        const mentions = isInline ? sentencesOf(about).filter((each) => each.includes(`\`${option.name}`)) : []
        const { meaning, standard } = split(commentOf(option) || mentions.join(' '))
        const group = !opaque.includes(option.name) && isGroup(ofOption) ? rowsOf(ofOption, `${path}.`, isOfNode) : []
        const isFunction = ofOption.getCallSignatures().length > 0
        const shown = isGroup(ofOption) ? 'object' : isFunction ? 'function' : `\`${textOf(option, ofOption)}\``
        const required = option.flags & ts.SymbolFlags.Optional ? '' : 'required'
        const usual = (isOfNode && group.length === 0 && ofProfiles(path)) || standard || required
        if (!takesUndefined(option))
          problems.push(`${placeOf(option)}: the type of ${path} needs "| undefined", for process.env.NAME`)
        if (meaning === '' && !isInline) problems.push(`${placeOf(option)}: the option ${path} has no comment`)
        const id = `${option.name} ${meaning} ${standard === 'none' ? '' : standard}`
        return [{ id, path, type: shown, standard: usual, meaning }, ...group]
      })
  }

  /** Under `exactOptionalPropertyTypes` an optional property takes `undefined` only if its type says so. */
  function takesUndefined(option) {
    const type = checker.getTypeOfSymbol(option)
    const isOptional = option.flags & ts.SymbolFlags.Optional && !(option.flags & ts.SymbolFlags.Method)
    return !isOptional || Boolean(type.flags & ts.TypeFlags.Unknown) || type.types?.includes(checker.getUndefinedType())
  }

  function commentOf(symbolOrSignature) {
    return ts
      .displayPartsToString(symbolOrSignature.getDocumentationComment(checker))
      .replace(/\s+/g, ' ')
      .replace(/\{@link (\S+?) ?\}/g, '`$1`')
      .replace(/(\d) (?=\d{3}\b)/g, '$1,')
  }

  /** Whether a type is a plain options object, as opposed to an object with methods. */
  function isGroup(type) {
    const properties = checker.getPropertiesOfType(type)
    return (
      Boolean(type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)) &&
      !((type.symbol?.flags ?? 0) & ts.SymbolFlags.Class) &&
      !checker.isArrayLikeType(type) &&
      type.getCallSignatures().length === 0 &&
      properties.length > 0 &&
      properties.every((each) => isOwn(each) && !(each.flags & ts.SymbolFlags.Method)) &&
      properties.some((each) => each.getDocumentationComment(checker).length > 0)
    )
  }

  /** Returns the type as written in the source. An indexed access type is resolved instead. */
  function textOf(option, type) {
    const [declaration] = option.declarations
    const written = declaration.type?.getText().replaceAll('readonly ', '').replace(/\s+/g, ' ')
    // Such a type describes an object of another package, which the option's description names.
    if (written?.includes('@internal')) return 'object'
    return written && !written.includes("['")
      ? written.replace(/^\| /, '').replace(/^\((.*)\) \| undefined$|^(.*) \| undefined$/, '$1$2')
      : checker.typeToString(type)
  }
}

/** Functions come before classes. */
const rank = ({ name }) =>
  first.includes(name) ? first.indexOf(name) : first.length + Number(name.charAt(0) !== name.charAt(0).toLowerCase())

const placeOf = ({ declarations: [declaration] }) => {
  const file = declaration.getSourceFile()
  return `${relative(root, file.fileName)}:${file.getLineAndCharacterOfPosition(declaration.getStart()).line + 1}`
}

const isDeprecated = (declaration) => (declaration.getJsDocTags?.() ?? []).some(({ name }) => name === 'deprecated')

/** Matches a sentence that states a requirement or a range, or what a particular value or a condition does. */
const RULE =
  /\b([Mm]ust|[Rr]equire[sd]?|[Nn]eeds|[Cc]annot|[Aa]t (least|most)|disables?|never|Implies)\b|^(If|With|Without|Otherwise|From|0|`[^`]+`:?) /

/** Matches a sentence that makes no sense without the one before it. */
const CONTINUATION = /^(Otherwise|If so|If not)\b|\b(is|are) then\b/

/**
 * Splits a comment into its meaning and its default, which is a separate sentence that begins with "Default". The
 * meaning is the first sentence and those that state a rule. The editor's tooltip shows the rest.
 */
function split(comment) {
  const sentences = sentencesOf(comment)
  const isDefault = (sentence, at) =>
    /^Defaults?\b/.test(sentence) || (sentence.startsWith('Otherwise ') && isDefault(sentences[at - 1], at - 1))
  const standard = sentences
    .filter(isDefault)
    .map((sentence) => sentence.replace(/^Defaults?:? |\.$/g, '').replace(/^Otherwise/, 'otherwise'))
  const isRule = (at) =>
    at < sentences.length &&
    (RULE.test(sentences[at]) || (CONTINUATION.test(sentences[at + 1] ?? '') && isRule(at + 1)))
  const meaning = sentences.filter((sentence, at) => !isDefault(sentence, at) && (at === 0 || isRule(at)))
  return { meaning: meaning.join(' '), standard: standard.join('; ') }
}

/**
 * Formats the profiles' values of a `createNode` option: the most common one, then the exceptions. Returns `undefined`
 * if it is unset.
 */
function ofProfiles(path) {
  const names = new Map()
  for (const [name, profile] of Object.entries(profiles)) {
    const value = path.split('.').reduce((at, part) => at?.[part], profile)
    if (value === undefined || typeof value === 'object') return undefined
    names.set(value, [...(names.get(value) ?? []), `\`${name}\``])
  }
  const [[usual], ...others] = [...names].sort(([, a], [, b]) => b.length - a.length)
  const shown = (value) => (typeof value === 'string' ? `\`${value}\`` : value.toLocaleString('en-US'))
  return [shown(usual), ...others.map(([value, of]) => `${shown(value)} under ${of.join(', ')}`)].join('; ')
}
