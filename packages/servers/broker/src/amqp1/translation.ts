import { isUtf8 } from "node:buffer";
import rhea, { type Message, type Typed } from "rhea";
import { type Properties, readProperties, writeProperties } from "../amqp/properties.ts";
import { FloatValue, shortened, type Table, type Value } from "../amqp/table.ts";
import type { Content } from "../core/model.ts";
import { isSame } from "../core/routing/headers.ts";
import { isShort } from "./addresses.ts";
import { isBody, type Section, sectionCode, sectionsOf, withField, withSections } from "./sections.ts";

/** This header contains the kind of body that a message had in AMQP 1.0. It is missing if the body was plain bytes. */
const bodyHeader = "x-amqp-1.0-body";
/** This header contains encoded sections that headers and properties cannot represent. */
const exactHeader = "x-amqp-1.0-exact";
/** This header marks messages that were converted to another format. */
const convertedHeader = "x-original-content-type";
const delivered = 2;
const ttlMax = 0xffff_ffff;

type Pair = readonly [name: string, item: Typed];
type Data = { readonly typecode?: number; readonly content: Buffer | readonly Buffer[] };

/** Converts an AMQP 1.0 message, encoded in `bytes`, to the broker's format, which clients of both versions can read. */
export function fromAmqp1(
  message: Message,
  bytes: Buffer,
): { readonly properties: Uint8Array; readonly body: Uint8Array } {
  const sections = sectionsOf(bytes);
  const { body, mark } = bodyOf(message.body, sections.filter(isBody));
  const headers = new Map<string, Value>();
  for (const given of [message.message_annotations, message.application_properties])
    for (const [name, value] of Object.entries(given ?? {})) headers.set(name, tableValue(value));
  if (mark !== undefined) headers.set(bodyHeader, mark);
  const exact = sections.filter(losesDetail).map((section) => section.bytes);
  if (exact.length > 0) headers.set(exactHeader, Buffer.concat(exact));
  const text = (value: unknown): string | undefined =>
    value === undefined || value === null ? undefined : String(value);
  const ids = sections.find(({ code }) => code === sectionCode.properties)?.content.value ?? [];
  // As in RabbitMQ, an id that is not a short text becomes a header.
  const idOf = (field: number, header: string): string | undefined => {
    const id = readableId(ids[field]);
    if (id === undefined || (typeof id === "string" && isShort(id))) return id;
    headers.set(header, id);
  };
  const [messageId, correlationId] = [idOf(0, "x-message-id"), idOf(5, "x-correlation-id")];
  const known: { [Name in keyof Properties]: Properties[Name] | undefined } = {
    contentType: text(message.content_type),
    contentEncoding: text(message.content_encoding),
    headers: headers.size === 0 ? undefined : headers,
    deliveryMode: message.durable === true ? delivered : 1,
    priority: message.priority,
    correlationId,
    replyTo: text(message.reply_to),
    expiration: text(message.ttl),
    messageId,
    timestamp: message.creation_time && Math.floor(Number(message.creation_time) / 1_000),
    type: text(message.subject),
    userId: text(message.user_id) || undefined,
  };
  return { properties: writeProperties(known as Properties), body };
}

function readableId(id: Typed | undefined): string | Buffer | undefined {
  const value: unknown = id?.value ?? undefined;
  if (!Buffer.isBuffer(value)) return value === undefined ? undefined : String(value);
  if (id!.type.name === "Uuid") return `urn:uuid:${rhea.uuid_to_string(value)}`;
  if (id!.type.name === "Ulong") return String(value.readBigUInt64BE());
  return isUtf8(value) ? value.toString() : value;
}

function bodyOf(
  body: unknown,
  sections: readonly Section[],
): { readonly body: Uint8Array; readonly mark?: string } {
  const { typecode, content } = (body ?? {}) as Data;
  if (typecode === sectionCode.data)
    return { body: Buffer.isBuffer(content) ? content : Buffer.concat([...content]) };
  if (typeof body === "string" && sections.every((section) => rhea.types.is_string(section.content)))
    return { body: Buffer.from(body), mark: "text" };
  return { body: Buffer.concat(sections.map(({ bytes }) => bytes)), mark: "message" };
}

/** Field numbers in the section `properties`: message id, subject, reply-to and correlation id; content type and encoding. */
const textFields = [0, 3, 4, 5];
const symbolFields = [6, 7];

/** Whether `toAmqp1` could not restore a section from headers and properties. */
function losesDetail({ code, content }: Section): boolean {
  const { is_string: isString, is_symbol: isSymbol } = rhea.types;
  const isPlain = (item: Typed): boolean => isString(item) || typeof item.value === "boolean";
  const isKept = (item: Typed, field: number): boolean =>
    item.value === null ||
    (((textFields.includes(field) && isString(item)) || (symbolFields.includes(field) && isSymbol(item))) &&
      isShort(item.value));
  if (code === sectionCode.properties) return !(content.value as Typed[]).every(isKept);
  if (code !== sectionCode.annotations && code !== sectionCode.applicationProperties)
    return code === sectionCode.footer;
  // A header's name decides to which of these two sections it returns.
  const returns = (name: string): boolean =>
    isShort(name) && name.startsWith("x-") === (code === sectionCode.annotations);
  return !pairsOf(content).every(([name, item]) => returns(name) && isPlain(item));
}

function pairsOf({ value: items }: Typed): readonly Pair[] {
  const all: readonly Typed[] = Array.isArray(items) ? items : [];
  return all.flatMap((item, at) => (at % 2 === 1 ? [[String(all[at - 1]!.value), item] as const] : []));
}

/** Replaces another user id in the preserved sections by the property, which the broker verifies. A retry may copy only headers. */
export function withOwnUserId(properties: Uint8Array): Uint8Array {
  const known = readProperties(properties);
  const sections = preserved(known.headers?.get(exactHeader));
  const isForeign = ({ code, content }: Section): boolean =>
    code === sectionCode.properties && !["", known.userId].includes(String(content.value?.[1]?.value ?? ""));
  if (!sections.some(isForeign)) return properties;
  const exact = sections.map((section) =>
    isForeign(section)
      ? withField(section, 1, known.userId === undefined ? null : Buffer.from(known.userId))
      : section.bytes,
  );
  return writeProperties({
    ...known,
    headers: new Map(known.headers).set(exactHeader, Buffer.concat(exact)),
  });
}

export function tableValue(value: unknown): Value {
  if (value === null || value === undefined) return null;
  if (typeof value === "number") return Number.isInteger(value) ? value : new FloatValue(value);
  if (typeof value === "boolean" || typeof value === "string" || typeof value === "bigint") return value;
  if (value instanceof Date || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return value.map(tableValue);
  const entries = Object.entries(value as object).filter(([, item]) => typeof item !== "function");
  return new Map(entries.map(([name, item]) => [name, tableValue(item)]));
}

/** Converts a stored message to an encoded AMQP 1.0 message. `returns`: how often the message was requeued. */
export function toAmqp1(
  { properties, body }: Content,
  about: { readonly exchange: string; readonly key: string; readonly returns: number },
): Buffer {
  const known = readProperties(properties);
  const headers = known.headers ?? new Map<string, Value>();
  const own: Record<string, unknown> = {};
  const annotations: Record<string, unknown> = {};
  for (const [name, value] of headers) {
    if (name === bodyHeader || name === exactHeader) continue;
    // Application properties can have only simple values. Complex values and broker headers become message annotations.
    const isNote = name.startsWith("x-") || value instanceof Map || Array.isArray(value);
    (isNote ? annotations : own)[name] = plain(value);
  }
  const exact = exactOf(body, headers);
  const isAnnotations = ({ code }: Section): boolean => code === sectionCode.annotations;
  for (const [name, item] of unchangedAnnotations(exact, headers)) {
    annotations[name] = item;
    delete own[name];
  }
  const message: Record<string, unknown> = {
    durable: known.deliveryMode === delivered,
    priority: known.priority,
    ttl: known.expiration === undefined ? undefined : Math.min(Number(known.expiration), ttlMax),
    delivery_count: about.returns,
    message_id: known.messageId,
    user_id: known.userId === undefined ? undefined : Buffer.from(known.userId),
    subject: known.type,
    reply_to: known.replyTo,
    correlation_id: known.correlationId,
    content_type: known.contentType,
    content_encoding: known.contentEncoding,
    creation_time: known.timestamp === undefined ? undefined : new Date(known.timestamp * 1_000),
    // A forwarded message still has the annotations of its earlier delivery.
    message_annotations: { ...annotations, "x-exchange": about.exchange, "x-routing-key": about.key },
    application_properties: own,
    body: amqp1Body(body, headers.get(bodyHeader)),
  };
  const given = Object.entries(message).filter(([, value]) => value !== undefined);
  const encoded = rhea.message.encode(Object.fromEntries(given) as unknown as Message);
  return withSections(
    encoded,
    exact.filter((section) => !isAnnotations(section)),
  );
}

/** The preserved annotations, except those whose header the broker or a client of AMQP 0-9-1 has since changed or removed. */
function unchangedAnnotations(exact: readonly Section[], headers: Table): readonly Pair[] {
  const pairsIn = (wanted: number): readonly Pair[] =>
    exact.flatMap(({ code, content }) => (code === wanted ? pairsOf(content) : []));
  const annotations = pairsIn(sectionCode.annotations);
  if (annotations.length === 0) return annotations;
  const pairs = [...annotations, ...pairsIn(sectionCode.applicationProperties)];
  const values = new Map(pairs.map(([name, item]) => [name, tableValue(rhea.types.unwrap(item, true))]));
  // Encoding rounds dates, and cuts long names.
  const original = readProperties(writeProperties({ headers: values })).headers!;
  return annotations.filter(
    ([name]) => !isShort(name) || (headers.has(name) && isSame(headers.get(name)!, original.get(name)!)),
  );
}

/** `mark`: the kind of body that the message had in AMQP 1.0. */
function amqp1Body(body: Uint8Array, mark: Value | undefined): unknown {
  const bytes = Buffer.from(body);
  if (mark === "text") return bytes.toString();
  return mark === "message" && bytes.length === 0 ? null : rhea.message.data_section(bytes);
}

/** The original sections that were preserved in headers. Messages that were converted to another format have none. */
function exactOf(body: Uint8Array, headers: Table): readonly Section[] {
  if (headers.has(convertedHeader)) return [];
  const isAbout = ({ code }: Section): boolean =>
    (code >= sectionCode.annotations && code <= sectionCode.applicationProperties) ||
    code === sectionCode.footer;
  return [
    ...preserved(headers.get(exactHeader)).filter(isAbout),
    ...(headers.get(bodyHeader) === "message" ? preserved(body).filter(isBody) : []),
  ];
}

function preserved(bytes: unknown): readonly Section[] {
  try {
    return bytes instanceof Uint8Array ? sectionsOf(Buffer.from(bytes)) : [];
  } catch {
    // Any client can set these headers, so the value may be invalid.
    return [];
  }
}

/** Converts a value of a table to a value for rhea. */
export function plain(value: Value): unknown {
  if (value instanceof FloatValue) return value.value;
  if (typeof value === "bigint")
    return typeof shortened(value) === "number" ? rhea.types.wrap_long(Number(value)) : String(value);
  if (value instanceof Uint8Array) return Buffer.from(value);
  if (value instanceof Map) return Object.fromEntries([...value].map(([name, item]) => [name, plain(item)]));
  return Array.isArray(value) ? value.map(plain) : value;
}
