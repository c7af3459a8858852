// The two meanings of `row.json`, and the warning for programs that depend on one without choosing it.

import * as check from "../check.js";
import { parseJson } from "./json.js";
import { Adopting } from "./spelling.js";

const VARIABLE = "TRIVET_ROW_JSON";
/** A document is compared with its stored value at each of its first rereads, whatever its size. */
const REREADS_COMPARED = 16;
/** Each later reread pays for comparing this many bytes. Otherwise, a loop over a large document would be quadratic. */
const BYTES_PER_REREAD = 512;
/** Deeper parts of a document count as unchanged, so that the comparison cannot overflow the stack. */
const DEPTH_MAX = 512;
const WARNING =
  "row.json returns a document that this program has changed; version 0.4 returned the stored value instead. " +
  `Set ${VARIABLE}=shared to keep such changes, or ${VARIABLE}=copy to get the stored value at each use. ` +
  "The option rowJson of connect does the same.";

let hasWarned = false;

/** The default receiver of warnings. */
export function emitWarning(warning: Error): void {
  process.emitWarning(warning.message, "TrivetWarning");
}

/** The meaning of `json` in the results of one client. */
export class RowJson {
  /** `undefined` if the program has not chosen. It acts as `shared`, with the warning. */
  readonly meaning: "shared" | "copy" | undefined;

  /** Takes the meaning from the option of `connect`, or else from the environment. */
  constructor(
    option: unknown,
    readonly warn: (warning: Error) => void,
  ) {
    const variable = process.env[VARIABLE] === "" ? undefined : process.env[VARIABLE];
    const given = option === undefined ? variable : option;
    if (given !== undefined && given !== "shared" && given !== "copy") {
      const name = option === undefined ? VARIABLE : "rowJson";
      const shown = typeof given === "string" ? JSON.stringify(given) : check.describe(given);
      throw new RangeError(
        `${name} is ${shown}: use "shared" (one document for each row) or "copy" (a new one at each use)`,
      );
    }
    this.meaning = given;
  }

  /** The meaning for the bytes of a result. Bytes that no client has returned follow the environment. */
  static of(content: Buffer): RowJson {
    return Returned.rowJsonOf(content) ?? new RowJson(undefined, emitWarning);
  }

  /** Gives this meaning to a new result, and returns it. `null` passes through. */
  apply<R extends { readonly value: Buffer | null } | { readonly body: Buffer } | null>(result: R): R {
    const content = result && ("body" in result ? result.body : result.value);
    // All clients share the buffer of empty values, which are not JSON anyway.
    if (content?.length && !Returned.rowJsonOf(content)) new Returned(content, this);
    return result;
  }
}

/** Marks the bytes of a result instead of the result itself, because its proxies and shallow clones share these. */
class Returned extends Adopting {
  readonly #rowJson: RowJson;

  constructor(content: Buffer, rowJson: RowJson) {
    super(content);
    this.#rowJson = rowJson;
  }

  static rowJsonOf(content: unknown): RowJson | undefined {
    return typeof content === "object" && content !== null && #rowJson in content ? content.#rowJson : undefined;
  }
}

/** Finds changes of one shared document by comparison. A `Proxy` could report them, but `structuredClone` refuses it. */
export class ChangeDetector {
  private original: unknown;
  private rereads = 0;

  constructor(private readonly rowJson: RowJson) {}

  /** Gives the only warning of the process if the document differs from the bytes that it was parsed from. */
  noteReread(document: unknown, content: Buffer): void {
    if (hasWarned || typeof document !== "object") return;

    this.rereads += 1;
    const period = Math.floor(content.length / BYTES_PER_REREAD) + 1;
    if (this.rereads > REREADS_COMPARED && this.rereads % period !== 0) return;

    if (!this.hasChanged(document, content)) return;
    hasWarned = true;
    this.rowJson.warn(new Error(WARNING));
  }

  private hasChanged(document: unknown, content: Buffer): boolean {
    try {
      this.original ??= parseJson(content);
      return !isSame(this.original, document, 0);
    } catch {
      // The application has overwritten the bytes, or added a getter that throws. A check must not fail its read.
      return false;
    }
  }
}

/** The walk follows the original, so it ends even if the application has made the document contain itself. */
function isSame(original: unknown, current: unknown, depth: number): boolean {
  if (typeof original !== "object" || original === null) return original === current;
  if (typeof current !== "object" || current === null) return false;
  if (depth > DEPTH_MAX) return true;

  if (Array.isArray(original)) {
    if (!Array.isArray(current) || current.length !== original.length) return false;
    return original.every((element, index) => isSame(element, current[index], depth + 1));
  }

  const before = original as Record<string, unknown>;
  const after = current as Record<string, unknown>;
  let fields = 0;
  for (const name in before) {
    if (before[name] !== after[name] && !isSame(before[name], after[name], depth + 1)) return false;
    fields += 1;
  }
  // An object such as a Date has no fields either.
  if (fields === 0 && Object.getPrototypeOf(after) !== Object.getPrototypeOf(before)) return false;
  return Object.keys(after).length <= fields;
}
