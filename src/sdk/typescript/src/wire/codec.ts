// The protobuf wire format, for the generated encoders and decoders.

/** The default of a `bytes` field. */
export const EMPTY: Buffer = Buffer.alloc(0);
/** Size of the buffer in which messages are built. A longer message gets a buffer of its own. */
const SCRATCH_BYTES = 64 << 10;
const VARINT_BYTES_MAX = 10;

/** A gRPC method with the codecs of its messages. */
export interface Method<Request, Response> {
  readonly path: string;
  readonly encode: (writer: Writer, request: Request) => void;
  readonly decode: (reader: Reader, end: number) => Response;
}

/** Appends fields to a growing buffer. */
export class Writer {
  at = 0;
  private buffer = Buffer.allocUnsafe(SCRATCH_BYTES);

  private reserve(bytes: number): void {
    if (this.at + bytes <= this.buffer.length) return;
    const larger = Buffer.allocUnsafe(Math.max(this.buffer.length * 2, this.at + bytes));
    this.buffer.copy(larger, 0, 0, this.at);
    this.buffer = larger;
  }

  /** `Infinity` is the largest 64-bit number. */
  uint(value: number): void {
    if (value === Infinity) {
      this.bigUint(2n ** 64n - 1n);
      return;
    }
    this.reserve(VARINT_BYTES_MAX);
    for (; value > 0x7fffffff; value = Math.floor(value / 128)) this.buffer[this.at++] = (value % 128) | 128;
    for (; value > 127; value >>>= 7) this.buffer[this.at++] = (value & 127) | 128;
    this.buffer[this.at++] = value;
  }

  bigUint(value: bigint): void {
    this.reserve(VARINT_BYTES_MAX);
    for (; value > 127n; value >>= 7n) this.buffer[this.at++] = Number(value & 127n) | 128;
    this.buffer[this.at++] = Number(value);
  }

  sint64(value: bigint): void {
    this.bigUint((value << 1n) ^ (value >> 63n));
  }

  fixed64(value: bigint): void {
    this.reserve(8);
    this.at = this.buffer.writeBigUInt64LE(value, this.at);
  }

  bool(value: boolean): void {
    this.uint(value ? 1 : 0);
  }

  string(value: string): void {
    const length = Buffer.byteLength(value);
    this.uint(length);
    this.reserve(length);
    this.at += this.buffer.write(value, this.at);
  }

  bytes(value: Buffer): void {
    this.uint(value.length);
    this.raw(value);
  }

  /** Appends fields that are encoded already. */
  raw(value: Buffer): void {
    this.reserve(value.length);
    this.buffer.set(value, this.at);
    this.at += value.length;
  }

  /** Starts an embedded message, with one byte for its length. Pass the result to `end`. */
  begin(tag: number): number {
    this.uint(tag);
    this.uint(0);
    return this.at;
  }

  /** Ends an embedded message. Moves it if its length needs more than one byte. */
  end(start: number): void {
    const length = this.at - start;
    if (length < 128) {
      this.buffer[start - 1] = length;
      return;
    }
    const further = Math.floor((31 - Math.clz32(length)) / 7);
    this.reserve(further + VARINT_BYTES_MAX);
    this.buffer.copyWithin(start + further, start, this.at);
    this.at = start - 1;
    this.uint(length);
    this.at += length;
  }

  /** Returns a copy of the message. */
  finish(): Buffer {
    const message = Buffer.allocUnsafe(this.at);
    this.buffer.copy(message, 0, 0, this.at);
    if (this.buffer.length > SCRATCH_BYTES) this.buffer = Buffer.allocUnsafe(SCRATCH_BYTES);
    return message;
  }
}

/** Reads the fields of one message. Throws a `RangeError` if the message is malformed. */
export class Reader {
  at = 0;
  private readonly view: DataView;

  constructor(private readonly buffer: Buffer) {
    this.view = new DataView(buffer.buffer, buffer.byteOffset, buffer.length);
  }

  /** Numbers above 2^53 are rounded. */
  uint(): number {
    let byte = this.view.getUint8(this.at++);
    let value = byte & 127;
    for (let factor = 128; byte > 127; factor *= 128) {
      byte = this.view.getUint8(this.at++);
      value += (byte & 127) * factor;
    }
    return value;
  }

  sint64(): bigint {
    let value = 0n;
    for (let shift = 0n, byte = 128; byte > 127; shift += 7n) {
      if (shift > 63n) throw new RangeError("a number has more than 64 bits");
      byte = this.view.getUint8(this.at++);
      value |= BigInt(byte & 127) << shift;
    }
    return (value >> 1n) ^ -(value & 1n);
  }

  fixed64(): bigint {
    this.at += 8;
    return this.view.getBigUint64(this.at - 8, true);
  }

  bool(): boolean {
    return this.uint() !== 0;
  }

  string(): string {
    return this.bytes().toString();
  }

  /** The result shares its memory with the message. */
  bytes(): Buffer {
    const end = this.limit(this.buffer.length);
    const start = this.at;
    this.at = end;
    return this.buffer.subarray(start, end);
  }

  /** Reads the length of a field and returns where the field ends, which must not be after `outer`. */
  limit(outer: number): number {
    const end = this.uint() + this.at;
    if (!(end <= outer)) throw new RangeError("a field is longer than its message");
    return end;
  }

  /** Skips a field of a later release. */
  skip(tag: number): void {
    const wireType = tag % 8;
    if (wireType === 0) this.uint();
    else if (wireType === 1) this.at += 8;
    else if (wireType === 2) this.at = this.limit(this.buffer.length);
    else if (wireType === 5) this.at += 4;
    else throw new RangeError("a field has an unknown wire type");
  }

  expectEnd(end: number): void {
    if (this.at !== end) throw new RangeError("a field is longer than its message");
  }
}

const writer = new Writer();

/** Encodes a message. `write` must not encode another one meanwhile. */
export function encode<Message>(write: (writer: Writer, message: Message) => void, message: Message): Buffer {
  writer.at = 0;
  write(writer, message);
  return writer.finish();
}

/** Decodes a message. */
export function decode<Message>(read: (reader: Reader, end: number) => Message, bytes: Buffer): Message {
  return read(new Reader(bytes), bytes.length);
}
