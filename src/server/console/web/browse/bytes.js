// Keys and values as text. Numbers in JSON are never parsed into floats, which would round those above 2^53.

// The characters of a value that a page shows in full, and in a list.
const TEXT_MAX = 32768;
const LINE_MAX = 240;
// The bytes that a page shows of a binary value.
const DUMP_MAX = 2048;
const DUMP_WIDTH = 8;
// Deeper levels of JSON are not indented further.
const DEPTH_MAX = 16;

// Characters that cannot be seen, or that reorder the text around them.
const HIDDEN = /[\p{Cc}\p{Bidi_Control}\u200b\u2028\u2029\ufeff]/gu;
const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s"{}[\],:]+/g;
const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export const fromText = (text) => new TextEncoder().encode(text);
export const toHex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
export const toBase64 = (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));

export function fromBase64(base64) {
  const characters = atob(base64);
  return new Uint8Array(characters.length).map((_, index) => characters.charCodeAt(index));
}

// What the user has typed, as bytes. The error for bad hex digits looks like a refusal of the node.
export function fromInput(text, isHex) {
  if (!isHex) return fromText(text);
  const digits = text.replace(/^\s*0x|\s/gi, '');
  if (!/^([\da-f]{2})*$/i.test(digits)) {
    throw Object.assign(new Error('this is not hex: write two digits for each byte, such as `00ff`'), { status: 400 });
  }
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => parseInt(pair, 16));
}

// The text of UTF-8 bytes, or null.
function toText(bytes) {
  try {
    return UTF8.decode(bytes);
  } catch {
    return null;
  }
}

// The text of a key if a person can read and type it, or null.
export function plainText(bytes) {
  const text = toText(bytes);
  return text?.search(HIDDEN) === -1 ? text : null;
}

// Shows hidden characters other than line feeds and tabs as the escapes of JSON.
export function visible(text) {
  return text.replace(HIDDEN, (found) => ('\n\t'.includes(found) ? found : `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`));
}

export const shorten = (text, most = LINE_MAX) => (text.length > most ? `${text.slice(0, most).replace(/\p{Surrogate}$/u, '')}…` : text);

// Parses JSON, with each number as a string of its digits. Returns undefined for any other text.
export function parseExactly(text) {
  try {
    JSON.parse(text);
    return JSON.parse(text.replace(JSON_TOKEN, (token) => (/^[-\d]/.test(token) ? `"${token}"` : token)));
  } catch {
    return undefined;
  }
}

function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

// The fields of a JSON object in their stored order: a map from each name to the JSON text of its value. Null for any
// other text.
export function fieldsOf(text) {
  if (!/^\s*\{/.test(text) || !isJson(text)) return null;

  const fields = new Map();
  let [depth, tokens] = [0, []];
  for (const token of text.match(JSON_TOKEN).slice(1)) {
    if (depth === 0 && (token === ',' || token === '}')) {
      fields.set(JSON.parse(tokens[0]), tokens.slice(2).join(''));
      tokens = [];
      continue;
    }
    if (token === '{' || token === '[') depth += 1;
    if (token === '}' || token === ']') depth -= 1;
    tokens.push(token);
  }
  return fields;
}

// The fields of a stored value; see `fieldsOf`.
export const fieldsOfValue = (base64) => fieldsOf(toText(fromBase64(base64)) ?? '');

// The JSON text of a field for a person. A string keeps its quotes only if it would look like another value, as "12" does.
export function fieldText(json) {
  if (!json.startsWith('"')) return json;
  const text = JSON.parse(json);
  return text === '' || text !== text.trim() || isJson(text) ? json : text;
}

// Indents valid JSON, and changes no token.
export function indent(json) {
  let depth = 0;
  const line = () => `\n${'  '.repeat(Math.min(depth, DEPTH_MAX))}`;
  const spaced = (token) => {
    if (token === '{' || token === '[') depth += 1;
    if (token === '}' || token === ']') depth -= 1;
    if (['{', '[', ','].includes(token)) return token + line();
    if (['}', ']'].includes(token)) return line() + token;
    return token === ':' ? ': ' : token;
  };
  return json.match(JSON_TOKEN).map(spaced).join('');
}

function dump(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += DUMP_WIDTH) {
    lines.push(`${at.toString(16).padStart(4, '0')}  ${toHex(bytes.subarray(at, at + DUMP_WIDTH)).replace(/..(?!$)/g, '$& ')}`);
  }
  return lines.join('\n');
}

// A value for a list: its `size`, and its beginning as one `line`.
export function excerptOf(base64) {
  const bytes = fromBase64(base64);
  const text = toText(bytes);
  const line = text === null ? `0x${toHex(bytes.subarray(0, LINE_MAX))}` : visible(shorten(text).replace(/\s*\n\s*/g, ' '));
  return { size: bytes.length, line: shorten(line) };
}

// A value for a page: also its `bytes`, its `kind`, its `text`, whether that is `cut`, and the parsed `json`.
export function valueOf(base64) {
  const bytes = fromBase64(base64);
  const [text, excerpt] = [toText(bytes), excerptOf(base64)];
  if (text === null) return { ...excerpt, bytes, kind: 'Binary', text: dump(bytes.subarray(0, DUMP_MAX)), cut: bytes.length > DUMP_MAX };
  const json = parseExactly(text);
  const whole = json === undefined ? text : indent(text);
  return { ...excerpt, bytes, json, kind: json === undefined ? 'Text' : 'JSON', text: visible(shorten(whole, TEXT_MAX)), cut: whole.length > TEXT_MAX };
}

// The wall time of a version, in milliseconds since 1970.
export const timeOf = (version) => Number(BigInt(version) >> 16n);
