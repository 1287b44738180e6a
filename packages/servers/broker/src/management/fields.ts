import { FloatValue, type Table, type Value } from "../amqp/table.ts";
import { badRequest } from "./http-error.ts";

const shortBytesMax = 255;
const depthMax = 32;
/** Arguments and headers must fit into one AMQP frame. */
const tableBytesMax = 32_768;

type JsonObject = Readonly<Record<string, unknown>>;

const isObject = (value: unknown): value is JsonObject =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** Checks that a text fits into an AMQP short string. */
export function short(what: string, text: string): string {
  if (Buffer.byteLength(text) > shortBytesMax) badRequest(`${what} is longer than ${shortBytesMax} bytes.`);
  return text;
}

/** Reads the fields of a JSON object. A field without a default is required, and null counts as missing. Throws `HttpError`. */
export class Fields {
  readonly json: JsonObject;

  constructor(json: unknown, what = "The body") {
    // Erlang writes an empty object as an empty list.
    if (Array.isArray(json) && json.length === 0) this.json = {};
    else this.json = isObject(json) ? json : badRequest(`${what} must be a JSON object.`);
  }

  has(name: string): boolean {
    return Object.hasOwn(this.json, name) && this.json[name] !== null;
  }

  value(name: string, otherwise?: unknown): unknown {
    return this.has(name) ? this.json[name] : (otherwise ?? badRequest(`The field ${name} is missing.`));
  }

  text(name: string, otherwise?: string): string {
    const value = this.value(name, otherwise);
    return typeof value === "string" ? value : badRequest(`${name} must be a string.`);
  }

  short(name: string, otherwise?: string): string {
    return short(name, this.text(name, otherwise));
  }

  oneOf<Choice extends string>(name: string, choices: readonly Choice[], otherwise?: Choice): Choice {
    const value = this.text(name, otherwise) as Choice;
    return choices.includes(value) ? value : badRequest(`${name} must be one of ${choices.join(", ")}.`);
  }

  /** These fields, with defaults for the missing ones. */
  withDefaults(defaults: JsonObject): Fields {
    const missing = Object.entries(defaults).filter(([name]) => !this.has(name));
    return new Fields({ ...this.json, ...Object.fromEntries(missing) });
  }

  /** Accepts a string too, because rabbitmqadmin sends every value as one. Default: false. */
  flag(name: string): boolean {
    const value = this.value(name, false);
    if (value === true || value === "true") return true;
    return value === false || value === "false" ? false : badRequest(`${name} must be true or false.`);
  }

  integer(name: string, min: number, max: number, otherwise?: number): number {
    const given = this.value(name, otherwise);
    const value = typeof given === "string" && /^-?\d+$/.test(given) ? Number(given) : given;
    if (typeof value === "number" && Number.isInteger(value) && value >= min && value <= max) return value;
    return badRequest(`${name} must be a whole number from ${min} to ${max}.`);
  }

  /** A list of strings, or one string with commas. */
  names(name: string, otherwise?: string): readonly string[] {
    const value = this.value(name, otherwise);
    const list = typeof value === "string" ? value.split(",").map((item) => item.trim()) : value;
    if (!Array.isArray(list) || list.some((item) => typeof item !== "string"))
      badRequest(`${name} must be a list of strings.`);
    return list.filter((item) => item !== "");
  }

  object(name: string, otherwise?: object): Fields {
    return new Fields(this.value(name, otherwise), name);
  }

  /** Default: empty. */
  objects(name: string): readonly Fields[] {
    const value = this.value(name, []);
    if (!Array.isArray(value)) badRequest(`${name} must be a list.`);
    return value.map((item) => new Fields(item, `Each item of ${name}`));
  }

  /** Default: empty. */
  table(name: string): Table {
    const { json } = this.object(name, {});
    const table = amqpValue(json, 0) as Table;
    if (Buffer.byteLength(JSON.stringify(json)) > tableBytesMax)
      badRequest(`${name} is longer than ${tableBytesMax} bytes.`);
    return table;
  }
}

/** Whole numbers get 64 bits, as in RabbitMQ. */
function amqpValue(json: unknown, depth: number): Value {
  if (depth > depthMax) badRequest(`A table is nested more than ${depthMax} deep.`);
  if (typeof json === "number")
    return Number.isInteger(json) && Math.abs(json) < 2 ** 63 ? BigInt(json) : new FloatValue(json);
  if (Array.isArray(json)) return json.map((item) => amqpValue(item, depth + 1));
  if (!isObject(json)) return json as Value;
  return new Map(
    Object.entries(json).map(([name, item]) => [short("A key of a table", name), amqpValue(item, depth + 1)]),
  );
}

export function jsonOf(value: Value): unknown {
  if (value instanceof FloatValue) return value.value;
  if (typeof value === "bigint") return Number(value);
  if (value instanceof Date) return Math.floor(value.getTime() / 1_000);
  if (value instanceof Uint8Array) return Buffer.from(value).toString();
  if (value instanceof Map) return Object.fromEntries([...value].map(([name, item]) => [name, jsonOf(item)]));
  return Array.isArray(value) ? value.map(jsonOf) : value;
}
