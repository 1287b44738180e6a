import { brotliDecompressSync, gunzipSync, inflateSync } from "node:zlib";
import { parseExactJson } from "@coterie/options";
import { decodeParameters } from "@coterie/service-kit/internal/http-api";

/** Converts between a format and plain JavaScript values. Two formats are converted into each other through these values. */
export interface Format {
  /** Throws if the bytes are not in this format. */
  read(bytes: Uint8Array): unknown;
  /** Throws if the format cannot represent the value. */
  write(value: unknown): Uint8Array;
}

const decoder = new TextDecoder("utf-8", { fatal: true });
const encoder = new TextEncoder();

const json: Format = {
  read: (bytes) => parseExactJson(decoder.decode(bytes)),
  write(value) {
    const text = JSON.stringify(value);
    if (text === undefined) throw new TypeError("JSON has no representation for this value");
    return encoder.encode(text);
  },
};

/** Form data as an object. The values of a repeated name become an array. */
const form: Format = {
  read(bytes) {
    const given = decodeParameters(decoder.decode(bytes));
    const itemOf = (name: string): string | string[] => {
      const all = given.getAll(name);
      return all.length === 1 ? all[0]! : all;
    };
    return Object.fromEntries([...new Set(given.keys())].map((name) => [name, itemOf(name)]));
  },
  write(value) {
    if (typeof value !== "object" || value === null || Array.isArray(value))
      throw new TypeError("a form must be an object with names and values");
    const pairs = Object.entries(value).flatMap(([name, item]) =>
      (Array.isArray(item) ? item : [item]).map((one): [string, string] => [name, textOf(name, one)]),
    );
    return encoder.encode(new URLSearchParams(pairs).toString());
  },
};

function textOf(name: string, value: unknown): string {
  if (["string", "number", "boolean"].includes(typeof value)) return String(value);
  throw new TypeError(`the value of ${name} must be a string, a number or a boolean`);
}

export const builtInFormats: Readonly<Record<string, Format>> = {
  "application/json": json,
  "application/x-www-form-urlencoded": form,
};

/** `maxOutputLength` is the size limit of a message. */
type Unpack = (bytes: Uint8Array, options: { readonly maxOutputLength: number }) => Uint8Array;

const packings: Readonly<Record<string, Unpack>> = {
  gzip: gunzipSync,
  deflate: inflateSync,
  br: brotliDecompressSync,
};
/** Some clients send a character encoding as the content encoding. Such a body is not compressed. */
const unpacked = ["", "identity", "binary", "utf-8", "utf8", "ascii", "us-ascii"];

/** Decompresses a body. Throws for an unknown content encoding. */
export function unpack(bytes: Uint8Array, contentEncoding: string, maxOutputLength: number): Uint8Array {
  const name = contentEncoding.toLowerCase();
  if (unpacked.includes(name)) return bytes;
  if (!Object.hasOwn(packings, name)) throw new TypeError(`the encoding ${contentEncoding} is not supported`);
  return packings[name]!(bytes, { maxOutputLength });
}
