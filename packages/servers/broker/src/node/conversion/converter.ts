import { isBytes, isError } from "@coterie/node-kit";
import { type Chosen, syncResult } from "@coterie/options";
import { AmqpError } from "../../amqp/codes.ts";
import { readMethod } from "../../amqp/methods.ts";
import { type Properties, readProperties } from "../../amqp/properties.ts";
import type { Conversion, Operation } from "../../core/entries.ts";
import type { BrokerMachine } from "../../core/machine.ts";
import { plainType } from "../../core/publishing/conversion.ts";
import { keysOf } from "../../core/publishing/publishing.ts";
import { route } from "../../core/routing/routing.ts";
import type { BrokerOptions } from "../../options.ts";
import { builtInFormats, type Format, unpack } from "./formats.ts";

type Settings = Pick<Chosen<BrokerOptions>, "formats" | "messageBytesMax">;

const problemLengthMax = 500;

/** Converts published messages to the formats of their queues, before the entry is proposed. */
export class Converter {
  readonly #node: string;
  readonly #machine: BrokerMachine;
  readonly #formats: ReadonlyMap<string, Format>;
  readonly #bytesMax: number;

  constructor(node: string, machine: BrokerMachine, { formats, messageBytesMax }: Settings) {
    this.#node = node;
    this.#machine = machine;
    const all = Object.entries({ ...builtInFormats, ...formats });
    this.#formats = new Map(all.map(([contentType, format]) => [plainType(contentType), format]));
    this.#bytesMax = messageBytesMax;
  }

  convert(operation: Operation): Operation {
    if (operation.properties === undefined) return operation;
    const known = readProperties(operation.properties);
    const from = plainType(known.contentType);
    const wanted = [...this.#wanted(operation, known)].filter(
      (contentType) => plainType(contentType) !== from,
    );
    return wanted.length === 0
      ? operation
      : { ...operation, versions: this.#versions(operation, known, wanted) };
  }

  /** The content types of the queues that the message will be routed to, according to this node's copy of the state. */
  #wanted({ connection, method, properties }: Operation, known: Properties): ReadonlySet<string> {
    const { name, args } = readMethod(method);
    const vhost = this.#machine.state.nodes.get(this.#node)?.connections.get(connection)?.vhost;
    const exchange = name === "basic.publish" ? vhost?.exchanges.get(args.exchange) : undefined;
    if (name !== "basic.publish" || vhost === undefined || exchange === undefined) return new Set();
    try {
      const reached = route(
        this.#machine.state,
        vhost,
        exchange,
        keysOf(args.key, known),
        () => known.headers ?? new Map(),
        undefined,
        properties,
      );
      const types = [...reached].map(({ settings }) => settings.contentType);
      return new Set(types.filter((contentType) => contentType !== undefined));
    } catch (error) {
      // The state machine will reject the publish with the same error.
      if (error instanceof AmqpError) return new Set();
      throw error;
    }
  }

  #versions(operation: Operation, known: Properties, wanted: readonly string[]): readonly Conversion[] {
    const { contentType = "", contentEncoding = "" } = known;
    const body = operation.body!;
    let value: unknown;
    try {
      value = syncResult(
        "read",
        this.#formatOf(contentType).read(unpack(body, contentEncoding, this.#bytesMax)),
      );
    } catch (error) {
      const problem = problemOf(`${contentType || "a message without a content type"} cannot be read`, error);
      return wanted.map((contentType) => ({ contentType, body: undefined, problem }));
    }
    // The original and the converted bodies are in the same entry, so together they must not exceed the size limit.
    let left = this.#bytesMax - body.length;
    return wanted.map((contentType) => {
      try {
        const written = syncResult("write", this.#formatOf(contentType).write(value));
        if (!isBytes(written)) throw new TypeError("`write` did not return a Uint8Array");
        if (written.length > left) throw new RangeError("the result is too long");
        left -= written.length;
        return { contentType, body: written, problem: "" };
      } catch (error) {
        const problem = problemOf(`${contentType} cannot be written`, error);
        return { contentType, body: undefined, problem };
      }
    });
  }

  #formatOf(contentType: string): Format {
    const format = this.#formats.get(plainType(contentType));
    if (format === undefined) throw new TypeError("this format is unknown");
    return format;
  }
}

function problemOf(what: string, error: unknown): string {
  return `${what}: ${isError(error) ? error.message : String(error)}`.slice(0, problemLengthMax);
}
