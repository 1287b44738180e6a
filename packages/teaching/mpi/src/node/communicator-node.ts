import {
  type Closable,
  closable,
  type DrivingHost,
  type Host,
  LateAnswers,
  nextOpening,
  processIdOf,
  requireHost,
  seededRandom,
} from "@coterie/node-kit";
import { type Chosen, OptionError } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import * as collectives from "../collectives.ts";
import type {
  Combine,
  Communicator,
  Data,
  Match,
  Message,
  ReceiveOptions,
  ReceiveRequest,
  Request,
} from "../communicator.ts";
import { BufferFullError } from "../errors.ts";
import { Frame } from "../gen/mpi.ts";
import type { Members } from "../lists.ts";
import { type CommunicatorOptions, settingsOf } from "../options.ts";
import { checkedCombine, checkMatch, checkWait } from "./arguments.ts";
import { pack } from "./format.ts";
import { Process, type ProcessTransport } from "./process.ts";
import { Operation, PendingReceive } from "./requests.ts";

/** Creates the communicator of all processes. Throws `OptionError`, and `ChannelInUseError` if the name is in use. */
export function createCommunicator(host: Host, options: CommunicatorOptions): Communicator & Closable {
  requireHost("createCommunicator", host);
  const settings = settingsOf(host.id, options);
  const lane = { lane: "bulk", lend: true, borrow: true } as const;
  const channel = host.transport.open(`mpi:${settings.name}`, Frame, lane);
  const run = {
    id: host.epoch * 2 ** 30 + processIdOf(nextOpening(host, `mpi:${settings.name}`)),
    nodes: seededRandom(JSON.stringify(settings.nodes)).between(1, 2 ** 30),
  };
  const transport = {
    channel,
    isReliable: false,
    lateAnswers: new LateAnswers(host.transport, channel),
    run,
  };
  return communicatorOver(transport, host, settings.nodes.indexOf(host.id), settings);
}

/** Creates a communicator that uses `transport` instead of the host's transport. */
export function communicatorOver(
  transport: ProcessTransport,
  machine: DrivingHost,
  rank: number,
  settings: Chosen<CommunicatorOptions>,
): Communicator & Closable {
  const process = new Process(machine, rank, settings, transport);
  const ranks = settings.nodes.map((_, rank) => rank);
  return closable(
    new CommunicatorNode({
      process,
      ranks,
      context: "",
      buffer: { freeBytes: settings.bufferBytesMax },
    }),
  );
}

interface Parts {
  readonly process: Process;
  /** The ranks of its members among all processes. */
  readonly ranks: readonly number[];
  readonly context: string;
  /** The free space for copies made by `bsend`. All communicators share this space. */
  readonly buffer: { freeBytes: number };
}

class CommunicatorNode implements Communicator {
  readonly rank: number;
  readonly size: number;
  readonly #parts: Parts;
  /** Number of collective operations so far. Each operation has its own number, so that their messages are not mixed up. */
  #collectives = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.rank = parts.ranks.indexOf(parts.process.rank);
    this.size = parts.ranks.length;
  }

  // --- Point-to-point ------------------------------------------------------------------------------------------------------

  #begin(data: Data, to: number, tag: number, synchronous: boolean, context: string): Operation {
    const { process, ranks } = this.#parts;
    this.#checkRank("to", to);
    checkTag(tag);
    const request = new Operation(process, {
      ranks: [ranks[to]!],
      what: () => `to receive ${nameOf(tag, context)}`,
    });
    const { payload, format } = pack(data);
    const sending = { to: ranks[to]!, context, tag, payload, format, synchronous };
    request.number = process.send(sending, request.completed);
    return request;
  }

  #post<T>(
    { source, tag, bytesMax = Number.POSITIVE_INFINITY }: ReceiveOptions,
    context: string,
  ): PendingReceive<T> {
    const { process, ranks } = this.#parts;
    const wanted = this.#wanted({ source, tag } as Match, context);
    const awaited = { ranks: this.#from(source), what: () => `for ${nameOf(tag, context)}` };
    const pending = new PendingReceive<T>(process, awaited, bytesMax, (rank) => ranks.indexOf(rank));
    pending.number = process.post(
      { context, source: wanted.source, tag: wanted.tag, bytesMax },
      pending.completed,
    );
    return pending;
  }

  #from(source: number | undefined): readonly number[] {
    const { ranks } = this.#parts;
    return source === undefined ? ranks.filter((_, rank) => rank !== this.rank) : [ranks[source]!];
  }

  #wanted({ source, tag }: Match, context: string) {
    if (source !== undefined) this.#checkRank("source", source);
    if (tag !== undefined) checkTag(tag);
    return { context, source: source === undefined ? null : this.#parts.ranks[source]!, tag: tag ?? null };
  }

  #checkRank(name: string, rank: number): void {
    if (!Number.isInteger(rank) || rank < 0 || rank >= this.size)
      throw new OptionError(`${name} must be a rank from 0 to ${this.size - 1}, not ${rank}.`);
  }

  isend(data: Data, to: number, tag = 0): Request<void> {
    return this.#begin(data, to, tag, false, this.#parts.context);
  }

  issend(data: Data, to: number, tag = 0): Request<void> {
    return this.#begin(data, to, tag, true, this.#parts.context);
  }

  async send(data: Data, to: number, tag = 0, wait?: Wait): Promise<void> {
    checkWait(wait);
    await this.isend(data, to, tag).wait(wait);
  }

  async ssend(data: Data, to: number, tag = 0, wait?: Wait): Promise<void> {
    checkWait(wait);
    await this.issend(data, to, tag).wait(wait);
  }

  bsend(data: Data, to: number, tag = 0): void {
    const { process, ranks, context, buffer } = this.#parts;
    this.#checkRank("to", to);
    checkTag(tag);
    const { payload: original, format } = pack(data);
    const { length } = original;
    if (length > buffer.freeBytes) throw new BufferFullError(length, buffer.freeBytes);
    buffer.freeBytes -= length;
    const payload = new Uint8Array(original);
    process.send(
      { to: ranks[to]!, context, tag, payload, format, synchronous: false, isBuffered: true },
      () => {
        buffer.freeBytes += length;
      },
    );
  }

  irecv<T = Data>(options: ReceiveOptions = {}): ReceiveRequest<T> {
    checkMatch("irecv", options);
    return this.#post<T>(options, this.#parts.context);
  }

  async recv<T = Data>(options: ReceiveOptions = {}, wait?: Wait): Promise<Message<T>> {
    checkMatch("recv", options);
    checkWait(wait);
    return await this.#post<T>(options, this.#parts.context).waitOrCancel(wait);
  }

  async sendrecv<T = Data>(
    data: Data,
    to: number,
    options: ReceiveOptions & { readonly sendTag?: number } = {},
    wait?: Wait,
  ): Promise<Message<T>> {
    // Checks all arguments first, so that a rejected call leaves neither a message nor a receive behind.
    checkMatch("sendrecv", options);
    checkWait(wait);
    this.#wanted(options as Match, this.#parts.context);
    const sent = this.isend(data, to, options.sendTag);
    const received = this.#post<T>(options, this.#parts.context).waitOrCancel(wait);
    const [message] = await Promise.all([received, sent.wait(wait)]);
    return message;
  }

  async ask<T = Data>(data: Data, to: number, tag = 0, wait?: Wait): Promise<T> {
    return (await this.sendrecv<T>(data, to, { source: to, tag, sendTag: tag }, wait)).data;
  }

  iprobe(match: Match = {}): Omit<Message, "data"> | undefined {
    checkMatch("iprobe", match);
    return this.#look(match);
  }

  #look(match: Match): Omit<Message, "data"> | undefined {
    const { process, ranks, context } = this.#parts;
    const found = process.look(this.#wanted(match, context));
    return found && { source: ranks.indexOf(found.source), tag: found.tag };
  }

  async probe(match: Match = {}, wait?: Wait): Promise<Omit<Message, "data">> {
    checkMatch("probe", match);
    checkWait(wait);
    const { process, context } = this.#parts;
    const awaited = { ranks: this.#from(match.source), what: () => `for ${nameOf(match.tag, context)}` };
    for (;;) {
      const found = this.#look(match);
      if (found) return found;
      await process.waitForMessage(this.#wanted(match, context), awaited, wait);
    }
  }

  // --- Collective operations -----------------------------------------------------------------------------------------------

  /** A separate channel for one collective operation. */
  #members(name: string): Members {
    const context = `${this.#parts.context}!${name}`;
    const tag = this.#collectives++ % tagMax;
    return {
      rank: this.rank,
      size: this.size,
      // Both are async. If one threw at once, the other's rejection would have no handler.
      send: async (data, to) => this.#begin(data, to, tag, false, context).wait(),
      recv: async <T>(source: number) => (await this.#post<T>({ source, tag }, context).wait()).data,
    };
  }

  barrier(): Promise<void> {
    return collectives.barrier(this.#members("barrier"));
  }

  async broadcast<T>(data: T | undefined, root = 0): Promise<T> {
    this.#checkRank("root", root);
    return collectives.broadcast<T>(this.#members("broadcast"), data, root);
  }

  async scatter<T>(parts: readonly T[] | undefined, root = 0): Promise<T> {
    this.#checkRank("root", root);
    if (this.rank === root && parts?.length !== this.size)
      throw new OptionError(`scatter needs ${this.size} parts at its root, one for each process.`);
    return collectives.scatter<T>(this.#members("scatter"), parts, root);
  }

  async gather<T>(part: T, root = 0): Promise<readonly T[] | undefined> {
    this.#checkRank("root", root);
    return collectives.gather<T>(this.#members("gather"), part, root);
  }

  async allgather<T>(part: T): Promise<readonly T[]> {
    return collectives.allgather(this.#members("allgather"), part);
  }

  async reduce<T>(value: T, combine: Combine<T>, root = 0): Promise<T | undefined> {
    this.#checkRank("root", root);
    const checked = checkedCombine(combine);
    return collectives.reduce(this.#members("reduce"), value, checked, root);
  }

  async allreduce<T>(value: T, combine: Combine<T>): Promise<T> {
    const checked = checkedCombine(combine);
    return collectives.allreduce(this.#members("allreduce"), value, checked);
  }

  async scan<T>(value: T, combine: Combine<T>): Promise<T> {
    const checked = checkedCombine(combine);
    return collectives.scan(this.#members("scan"), value, checked);
  }

  async split(colour: number | string, key = 0): Promise<Communicator> {
    if (typeof colour === "object" && colour !== null)
      throw new OptionError("split takes positional arguments, not an object. Write split(color, key).");
    if (Number.isNaN(colour) || Number.isNaN(key))
      throw new OptionError(
        "split takes no NaN. Pass a number or a string as the color, and a number as the key.",
      );
    const { context, ranks } = this.#parts;
    const number = this.#collectives;
    const all = await this.allgather({ colour, key, rank: this.rank });
    const members = all
      .filter((other) => other.colour === colour)
      .sort((a, b) => a.key - b.key || a.rank - b.rank)
      .map(({ rank }) => ranks[rank]!);
    return closable(
      new CommunicatorNode({
        ...this.#parts,
        ranks: members,
        context: `${context}/${number}.${colour}`,
      }),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // A communicator created by `split` is closed with the communicator of all processes.
    if (this.#parts.context === "") await this.#parts.process[Symbol.asyncDispose]();
  }
}

const tagMax = 2 ** 31 - 1;

function checkTag(tag: number): void {
  if (!Number.isInteger(tag) || tag < 0 || tag > tagMax)
    throw new OptionError(`tag must be an integer from 0 to ${tagMax}, not ${tag}.`);
}

function nameOf(tag: number | undefined, context: string): string {
  const collective = /!(\w+)$/.exec(context)?.[1];
  if (collective) return `its part of ${collective.startsWith("a") ? "an" : "a"} ${collective}`;
  return tag === undefined ? "any message" : `a message with tag ${tag}`;
}
