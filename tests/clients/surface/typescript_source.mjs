// Prints the public names of the TypeScript library as JSON, in the form of declarations.py.

import { createRequire } from "node:module";
import process from "node:process";

const library = process.argv[2];
const ts = createRequire(`${library}/`)("typescript");
const entry = `${library}/src/index.ts`;
const program = ts.createProgram([entry], { strict: true, lib: ["lib.es2025.d.ts"], module: ts.ModuleKind.NodeNext });
const checker = program.getTypeChecker();

const isOwn = (node) => node.getSourceFile().fileName.startsWith(`${library}/src/`);
const docOf = (symbol) => ts.displayPartsToString(symbol.getDocumentationComment(checker));
const isInternal = (node) => ts.getJSDocTags(node).some((tag) => tag.tagName.text === "internal");

function isPublic(symbol) {
  const node = symbol.declarations?.[0];
  if (node === undefined || !isOwn(node) || /^(#|__)/.test(symbol.name)) return false;
  return !(ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier) && !isInternal(node);
}

/** The properties of a type, of all its alternatives, or of its elements. An instance of a class has no options. */
function propertiesOf(type) {
  if (type.isUnion()) return type.types.flatMap(propertiesOf);
  if (checker.isArrayType(type)) return checker.getTypeArguments(type).flatMap(propertiesOf);
  return type.symbol?.flags & ts.SymbolFlags.Class ? [] : type.getProperties().filter(isPublic);
}

/** The source of a declaration without its body. */
function signatureOf(node) {
  const end = node.body?.pos ?? (node.members ? node.members.pos - 1 : node.end);
  const text = node.getSourceFile().text.slice(node.getStart(), end).trim();
  const outdented = ts.isSourceFile(node.parent) ? text : text.replaceAll("\n  ", "\n");
  return outdented.replace(/^(export |async )+|;$/g, "");
}

function describe(symbol) {
  const [node] = symbol.declarations;
  const isOperation = ts.isFunctionLike(node) && !ts.isAccessor(node);
  const [options, inputs] = [[], []];
  // The methods of an anonymous result, as in `transaction.queue(name).put(…)`, count as parts of the operation.
  const parts = isOperation ? [...symbol.declarations, ...(node.type?.members ?? [])] : [];
  for (const parameter of parts.flatMap((part) => part.parameters ?? [])) {
    const properties = propertiesOf(checker.getTypeAtLocation(parameter));
    const isOption = properties.length === 0 && checker.isOptionalParameter(parameter);
    (isOption ? options : inputs).push(parameter.name.getText());
    for (const property of properties) {
      (property.flags & ts.SymbolFlags.Optional ? options : inputs).push(property.name);
      inputs.push(...propertiesOf(checker.getTypeOfSymbol(property)).map((inner) => inner.name));
    }
  }
  return { name: symbol.name, signature: signatureOf(node), doc: docOf(symbol), is_operation: isOperation, options, inputs };
}

const exported = checker
  .getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(entry)))
  .map((symbol) => (symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol));

/** The members of a class or interface, with those of bases that the library does not export. */
function membersOf(symbol) {
  if (!(symbol.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface))) return [];
  const isListedHere = ({ declarations: [{ parent }] }) =>
    !exported.some((other) => other !== symbol && other.declarations.includes(parent));
  return checker.getDeclaredTypeOfSymbol(symbol).getProperties().filter(isPublic).filter(isListedHere).map(describe);
}

process.stdout.write(JSON.stringify(exported.map((symbol) => ({ ...describe(symbol), members: membersOf(symbol) }))));
