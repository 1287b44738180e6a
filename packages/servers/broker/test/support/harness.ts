import { type Arguments, type MethodName, methodBytes } from "../../src/amqp/methods.ts";
import { type Properties, writeProperties } from "../../src/amqp/properties.ts";
import type { Table } from "../../src/amqp/table.ts";
import type { Operation } from "../../src/core/entries.ts";
import { MemoryMachine } from "../../src/core/machine.ts";
import type { Channel, ClientOutput, Connection, Content, Node } from "../../src/core/model.ts";
import { latestRules } from "../../src/core/rules.ts";
import { defaultSegmentBytes, type Overflow } from "../../src/core/storage/overflow.ts";
import type { DiskMachine } from "../../src/node/storage/disk-machine.ts";

export const memoryOverflow: Overflow = {
  segmentBytes: defaultSegmentBytes,
  write: (bytes) => bytes,
  read: (segment) => segment as Uint8Array,
  retain() {},
  release() {},
};

/** Everything that was sent to clients, as text. */
export class RecordedOutput implements ClientOutput {
  readonly lines: string[] = [];

  send<Name extends MethodName>(
    { node, number }: Connection,
    channel: number,
    name: Name,
    args: Arguments<Name>,
    content?: Content,
  ): void {
    const body = content === undefined ? "" : ` ${Buffer.from(content.body)}`;
    this.lines.push(`${node.id}${number}.${channel} ${name} ${JSON.stringify(args)}${body}`);
  }

  confirm(
    { connection: { node, number }, number: channel }: Channel,
    published: number,
    isAccepted: boolean,
  ): void {
    this.lines.push(`${node.id}${number}.${channel} ${isAccepted ? "ack" : "nack"} ${published}`);
  }

  nodeEnded({ id }: Node): void {
    this.lines.push(`${id} over`);
  }

  stateReplaced(): void {}
}

export const empty: Table = new Map();

export function operation<Name extends MethodName>(
  [connection, channel]: readonly [number, number],
  name: Name,
  args: Arguments<Name>,
  message?: { readonly body: string; readonly properties?: Properties },
): Operation {
  const method = methodBytes(name, args);
  if (message === undefined) return { connection, channel, method };
  const properties = writeProperties(message.properties ?? {});
  return { connection, channel, method, properties, body: Buffer.from(message.body) };
}

export const declare = {
  passive: false,
  durable: true,
  exclusive: false,
  autoDelete: false,
  nowait: false,
  arguments: empty,
} as const;

export const subscribe = {
  noLocal: false,
  noAck: false,
  exclusive: false,
  nowait: false,
  arguments: empty,
} as const;

/** The broker's state machine without a log, a clock or sockets. */
export class Harness {
  readonly output: RecordedOutput = new RecordedOutput();
  readonly machine: MemoryMachine | DiskMachine;
  time = 0;
  /** How long log time has stood still. */
  downtime = 0;
  term: number | undefined;
  #index = 0;
  readonly #numbers: Map<string, number> = new Map();

  constructor(
    make: (output: RecordedOutput) => MemoryMachine | DiskMachine = (output) =>
      new MemoryMachine(memoryOverflow, output),
    rules: number = latestRules,
  ) {
    this.machine = make(this.output);
    this.machine.state.rules = rules;
  }

  /** Applies operations of one node as one entry, and returns what was sent to clients. */
  apply(operations: readonly Operation[], node = "a", life = 1): readonly string[] {
    const number = (this.#numbers.get(`${node}${life}`) ?? 0) + 1;
    this.#numbers.set(`${node}${life}`, number);
    const { machine, time, term } = this;
    const wall = 1_000_000 + time + this.downtime;
    const entry = machine.commands.encode({ node, life, number, wall, operations });
    const from = this.output.lines.length;
    machine.apply(machine.commands.decode(entry), {
      index: ++this.#index,
      time,
      ...(term !== undefined && { term }),
    });
    return this.output.lines.slice(from);
  }

  /** Connects a client with one channel in confirm mode. */
  enter(connection: number, node = "a"): void {
    const about = { vhost: "/", user: "guest", salt: `s${node}${connection}`, name: "", hearsCancel: true };
    this.apply(
      [
        operation([connection, 0], "client.enter", about),
        operation([connection, 1], "channel.open", {}),
        operation([connection, 1], "confirm.select", { nowait: true }),
      ],
      node,
    );
  }
}
