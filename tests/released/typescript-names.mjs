// Writes a TypeScript program that uses every public name of the package `trivet`, with its types.
//
//   node typescript-names.mjs DIRECTORY      the package is installed in this directory
//
// The program builds every argument. It reads every result, and builds it as a fixture or a mock does. So later
// libraries may accept more, and return more optional fields. Only classes with methods may gain required members.
// tsc checks its functions. Running it checks that the names exist.

import { createRequire } from "node:module";
import { join } from "node:path";

const ts = createRequire(new URL("../../src/sdk/typescript/", import.meta.url))("typescript");
const modules = join(process.argv[2], "node_modules");
const index = join(modules, "trivet/dist/index.d.ts");
const program = ts.createProgram([index], {
  strict: true,
  exactOptionalPropertyTypes: true,
  module: ts.ModuleKind.Node16,
  typeRoots: [join(modules, "@types")],
});
const checker = program.getTypeChecker();
const aliases = checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(index)));
const exported = new Set(aliases.map((alias) => checker.getAliasedSymbol(alias)));
const FORMAT = ts.TypeFormatFlags.NoTruncation | ts.TypeFormatFlags.UseAliasDefinedOutsideCurrentScope;

const spell = (type, flags = 0) => checker.typeToString(type, undefined, FORMAT | flags);
const isOwn = (symbol) => symbol?.declarations?.some((node) => node.getSourceFile().fileName.includes("/trivet/dist/"));
const isType = (symbol) => Boolean(symbol.flags & ts.SymbolFlags.Type);
const isReference = (type) => Boolean(type.objectFlags & ts.ObjectFlags.Reference);
const isClass = (symbol) => Boolean(symbol?.flags & ts.SymbolFlags.Class);
const isMethod = (symbol) => Boolean(symbol.flags & ts.SymbolFlags.Method);
const members = (type) => checker.getPropertiesOfType(type).filter(isOwn);

// These take the declarations of type variables. `angled` declares them again, and `applied` passes them on.
const bounded = ({ name, constraint }) => (constraint ? `${name.text} extends ${constraint.getText()}` : name.text);
const angled = (variables) => (variables.length > 0 ? `<${variables.map(bounded).join(", ")},>` : "");
const applied = (variables) => (variables.length > 0 ? `<${variables.map(({ name }) => name.text).join(", ")}>` : "");

/** The types that programs pass to the library, and those that they get from it. */
const passed = new Set();
const received = new Set();

/** Adds a type and its parts to the set `same`. The parameters of its functions travel in the `opposite` direction. */
function trace(type, same, opposite) {
  const named = [type.aliasSymbol, type.symbol].find((symbol) => exported.has(symbol) && isType(symbol));
  const typeArguments = type.aliasTypeArguments ?? (isReference(type) ? checker.getTypeArguments(type) : []);
  for (const part of typeArguments) trace(part, same, opposite);

  const declared = named ? checker.getDeclaredTypeOfSymbol(named) : type;
  if (same.has(declared)) return;
  same.add(declared);
  for (const part of declared.types ?? []) trace(part, same, opposite);
  if (!isOwn(declared.symbol)) return;

  for (const base of declared.getBaseTypes() ?? []) trace(base, same, opposite);
  for (const member of members(declared)) trace(checker.getTypeOfSymbol(member), same, opposite);
  for (const signature of declared.getCallSignatures()) {
    for (const parameter of signature.parameters) trace(checker.getTypeOfSymbol(parameter), opposite, same);
    trace(signature.getReturnType(), same, opposite);
  }
}

/** Passes a parameter on. It names the fields that have no exported type, so that tsc notices their removal. */
function argument(parameter) {
  const { name } = parameter;
  const type = checker.getTypeOfSymbol(parameter).getNonNullableType();
  const fields = members(type).filter((field) => ts.isTypeLiteralNode(field.declarations[0].parent));
  if (fields.length === 0) return name;
  return `{ ...${name}, ${fields.map((field) => `${field.name}: ${name}!.${field.name}!`).join(", ")} }`;
}

/** Functions that make a call with the required arguments, and with all. */
function calls(callee, signature, receiver = [], variables = []) {
  const generics = (signature.typeParameters ?? []).map((type) => type.symbol.declarations[0]);
  const explicit = applied(generics);
  const required = signature.parameters.filter((parameter) => !checker.isOptionalParameter(parameter.valueDeclaration));
  const forms = [required, signature.parameters].map((parameters) => {
    const declared = parameters.map((parameter) => `${parameter.name}: ${spell(checker.getTypeOfSymbol(parameter))}`);
    const head = `${angled([...variables, ...generics])}(${[...receiver, ...declared].join(", ")})`;
    return `${head}: ${spell(signature.getReturnType())} => ${callee}${explicit}(${parameters.map(argument).join(", ")})`;
  });
  return new Set(forms);
}

/** Reads each property of a received type, and calls each method. */
function* reads(type, owner, variables) {
  for (const member of members(type)) {
    const name = checker.symbolToString(member);
    const access = name.startsWith("[") ? `it${name}` : `it.${name}`;
    const memberType = checker.getTypeOfSymbol(member);
    const signatures = memberType.getCallSignatures();
    if (signatures.length === 0) yield `${angled(variables)}(it: ${owner}): ${spell(memberType)} => ${access}`;
    for (const signature of signatures) yield* calls(access, signature, [`it: ${owner}`], variables);
  }
}

/** Only the declaration distinguishes a field that may be `undefined` from one that may only be absent. */
function typeOfField(field) {
  const type = checker.getTypeOfSymbol(field);
  if (!(field.flags & ts.SymbolFlags.Optional)) return type;
  return isMethod(field) ? type.getNonNullableType() : checker.getTypeFromTypeNode(field.declarations[0].type);
}

/** Builds an object from its required fields, and from all. Only a literal makes tsc notice a removed field. */
function* builds(type, owner, variables) {
  const all = members(type);
  const required = all.filter((member) => !(member.flags & ts.SymbolFlags.Optional));
  for (const fields of [required, all]) {
    const declared = fields.map((field) => `${field.name}_: ${spell(typeOfField(field))}`);
    const literal = fields.map(({ name }) => `${name}: ${name}_`);
    yield `${angled(variables)}(${declared.join(", ")}): ${owner} => ({ ${literal.join(", ")} })`;
  }
}

/** The expressions that use one export. */
function* uses(symbol) {
  if (symbol.flags & ts.SymbolFlags.Value) {
    yield symbol.name;
    const value = checker.getTypeOfSymbol(symbol);
    for (const signature of value.getCallSignatures()) yield* calls(symbol.name, signature);
    // Constructors without a declaration are internal.
    const constructors = value.getConstructSignatures().filter((signature) => signature.declaration);
    for (const signature of constructors) yield* calls(`new ${symbol.name}`, signature);
  }
  if (!isType(symbol)) return;

  const type = checker.getDeclaredTypeOfSymbol(symbol);
  const variables = symbol.declarations[0].typeParameters ?? [];
  const owner = symbol.name + applied(variables);
  if (symbol.flags & ts.SymbolFlags.TypeAlias) {
    yield `${angled(variables)}(it: ${spell(type, ts.TypeFormatFlags.InTypeAlias)}): ${owner} => it`;
    const choices = type.isUnion() ? type.types.filter((choice) => members(choice).length > 0) : [];
    for (const choice of choices) yield* builds(choice, owner, variables);
    return;
  }

  for (const { symbol: base } of isClass(symbol) ? type.getBaseTypes() : []) {
    if (exported.has(base) || !isOwn(base)) yield `ok(${symbol.name}.prototype instanceof ${base.name})`;
  }

  // A literal can stand for a class of mere data, such as a row. Errors have constructors.
  const isData = checker.getPropertiesOfType(type).every((member) => isOwn(member) && !isMethod(member));
  if (!isClass(symbol) || isData) yield* builds(type, owner, variables);
  if (received.has(type) || !passed.has(type) || isClass(symbol)) yield* reads(type, owner, variables);
}

const connect = [...exported].find(({ name }) => name === "connect");
trace(checker.getTypeOfSymbol(connect), received, passed);

console.log("// Uses every public name of this release's TypeScript library. tests/released/typescript-names.mjs wrote it.\n");
console.log('import { ok } from "node:assert/strict";');
console.log(`import { ${[...exported].map(({ name }) => name).join(", ")} } from "trivet";`);
for (const symbol of exported) {
  const lines = [...new Set(uses(symbol))].map((use) => `  ${use},\n`);
  console.log(`\nexport const usesOf_${symbol.name} = [\n${lines.join("")}];`);
}
