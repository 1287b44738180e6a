// Converts between Prisma's values and PostgreSQL's text. A program also reads and writes its rows outside transactions, so
// the values must mean the same as with @prisma/adapter-pg.
import { base64Decode } from "@bufbuild/protobuf/wire";
import { adapterError } from "./prisma-errors.ts";

export interface ArgType {
  readonly scalarType: string;
  readonly dbType?: string;
  readonly arity: string;
}

export interface TextResult {
  readonly rowCount: number | null;
  readonly fields: readonly { readonly name: string; readonly dataTypeID: number }[];
  readonly rows: readonly (readonly (string | null)[])[];
}

export interface ResultSet {
  readonly columnNames: string[];
  readonly columnTypes: number[];
  readonly rows: unknown[][];
}

/** Returns the value that `pg` sends for an argument of Prisma. */
export function parameterOf(value: unknown, type: ArgType | undefined): unknown {
  if (Array.isArray(value) && type?.arity === "list") return value.map((item) => parameterOf(item, type));
  if (value instanceof Date) return dateText(value, type?.dbType);
  if (typeof value !== "string") return value;
  if (type?.scalarType === "datetime") return dateText(new Date(value), type.dbType);
  return type?.scalarType === "bytes" ? base64Decode(value) : value;
}

/** Prisma writes UTC without an offset, and ignores the offset that it reads. */
function dateText(date: Date, dbType: string | undefined): string {
  const [day, time] = date
    .toISOString()
    .replace(/^\+0*|(\.000)?Z$/g, "")
    .split("T") as [string, string];
  if (dbType === "DATE") return day;
  return dbType === "TIME" || dbType === "TIMETZ" ? time : `${day} ${time}`;
}

type Parse = (text: string) => unknown;

const keep: Parse = (text) => text;
const withoutOffset = (text: string): string => text.replace(/(?<=:\d\d(?:\.\d+)?)[+-][\d:]+$/, "");
const parseTimestamp: Parse = (text) => `${withoutOffset(text).replace(" ", "T")}+00:00`;
/** Prisma fails on the formats of other locales, in which a comma may be the decimal point. */
const parseMoney: Parse = (text) => (/^-?\$[\d,]+\.\d\d$/.test(text) ? text.replace(/[$,]/g, "") : text);

/** Reads both formats of `bytea_output`. */
function parseBytes(text: string): Uint8Array {
  if (!text.startsWith("\\x"))
    return Uint8Array.from(text.match(/\\\d{3}|\\?./gs) ?? [], (byte) =>
      byte.length === 4 ? Number.parseInt(byte.slice(1), 8) : byte.charCodeAt(0),
    );
  const bytes = new Uint8Array(text.length / 2 - 1);
  for (let at = 0; at < bytes.length; at++)
    bytes[at] = Number.parseInt(text.slice(2 * at + 2, 2 * at + 4), 16);
  return bytes;
}

function parseArray(text: string, parse: Parse): unknown {
  const open: unknown[][] = [[]];
  // Bounds such as [0:1]= may precede the first brace.
  for (const [token, quoted] of text
    .slice(text.indexOf("{"))
    .matchAll(/"([^"\\]*(?:\\.[^"\\]*)*)"|[{}]|[^{},]+/gs)) {
    if (token === "{") open.push([]);
    else if (token === "}") open.at(-2)!.push(open.pop());
    else open.at(-1)!.push(token === "NULL" ? null : parse(quoted?.replace(/\\(.)/gs, "$1") ?? token));
  }
  return open[0]![0];
}

/** The numbers of Prisma's `ColumnTypeEnum` for a value and for an array. */
const prismaTypes = {
  int32: [0, 64],
  int64: [1, 65],
  float: [2, 66],
  double: [3, 67],
  numeric: [4, 68],
  boolean: [5, 69],
  character: [6, 70],
  text: [7, 71],
  date: [8, 72],
  time: [9, 73],
  dateTime: [10, 74],
  json: [11, 75],
  bytes: [13, 77],
  uuid: [15, 78],
} as const;

type BuiltIn = readonly [oid: number, arrayOid: number, type: keyof typeof prismaTypes, parse?: Parse];

const builtIns: Readonly<Record<string, BuiltIn>> = {
  bool: [16, 1000, "boolean", (text) => text === "t"],
  bytea: [17, 1001, "bytes", parseBytes],
  char: [18, 1002, "character"],
  name: [19, 1003, "text"],
  int8: [20, 1016, "int64"],
  int2: [21, 1005, "int32", Number],
  int4: [23, 1007, "int32", Number],
  text: [25, 1009, "text"],
  oid: [26, 1028, "int64", Number],
  json: [114, 199, "json"],
  xml: [142, 143, "text"],
  cidr: [650, 651, "text"],
  float4: [700, 1021, "float", Number],
  float8: [701, 1022, "double", Number],
  money: [790, 791, "numeric", parseMoney],
  inet: [869, 1041, "text"],
  bpchar: [1042, 1014, "text"],
  varchar: [1043, 1015, "text"],
  date: [1082, 1182, "date"],
  time: [1083, 1183, "time"],
  timestamp: [1114, 1115, "dateTime", parseTimestamp],
  timestamptz: [1184, 1185, "dateTime", parseTimestamp],
  timetz: [1266, 1270, "time", withoutOffset],
  bit: [1560, 1561, "text"],
  varbit: [1562, 1563, "text"],
  numeric: [1700, 1231, "numeric"],
  uuid: [2950, 2951, "uuid"],
  jsonb: [3802, 3807, "json"],
};

/** Enums and the types of extensions have this OID or a higher one. */
const firstUserOid = 16_384;

function columnOf(oid: number): { readonly type: number; readonly parse: Parse } {
  if (oid >= firstUserOid) return { type: prismaTypes.text[0], parse: keep };
  for (const [scalarOid, arrayOid, name, parse = keep] of Object.values(builtIns)) {
    if (oid === scalarOid) return { type: prismaTypes[name][0], parse };
    if (oid === arrayOid) return { type: prismaTypes[name][1], parse: (text) => parseArray(text, parse) };
  }
  const type = `OID ${oid}`;
  throw adapterError(`Prisma cannot read the type with ${type}.`, {
    kind: "UnsupportedNativeDataType",
    type,
  });
}

export function resultSetOf({ fields, rows }: TextResult): ResultSet {
  const columns = fields.map(({ dataTypeID }) => columnOf(dataTypeID));
  return {
    columnNames: fields.map(({ name }) => name),
    columnTypes: columns.map(({ type }) => type),
    rows: rows.map((row) => row.map((text, at) => (text === null ? null : columns[at]!.parse(text)))),
  };
}
