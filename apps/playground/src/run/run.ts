import { type NodeFailure, type TraceEntry, World } from "@coterie/simulation";
import { marksOf, messagesOf, type Reading, spansOf } from "../from-trace.ts";
import { type Action, type FaultLevel, LinkError, quote } from "../link.ts";
import type { Frame, Look, Mark, Message, Recording } from "../recording.ts";
import { planClients } from "./clients.ts";
import { Cuts } from "./cuts.ts";
import { RandomFaults } from "./faults.ts";
import type { Context, Description, Model, Sent, Setup } from "./setup.ts";

/** How long the action `delay` holds a message back. */
const delayMs = 5_000;

/** Shows bytes as text if they are text, and as hexadecimal digits otherwise. */
function readable(_: string, value: unknown): unknown {
  if (!(value instanceof Uint8Array)) return value;
  if (value.every((byte) => byte >= 32 && byte < 127)) return String.fromCharCode(...value);
  return `0x${Array.from(value, (byte) => byte.toString(16).padStart(2, "0")).join("")}`;
}

/** Before a group begins, the hosts ask each other whether they have it. */
const aboutGroups = (message: unknown): Description => ({
  topic: "founding",
  what: (message as { type: string }).type === "question" ? "asks for the host's groups" : "tells its groups",
});

/** A message without a channel is the transport's own: it asks which node has an address. */
const readingOf = ({ channel, text = "" }: TraceEntry): Reading =>
  channel === undefined ? { topic: "greetings", what: text, body: JSON.stringify(text) } : JSON.parse(text);

/**
 * Runs a setup in the simulator and records it. Actions happen between events, at whole milliseconds. So the same seed and
 * actions give the same run, whether a story or a link supplies them.
 */
export class Run<Node, State> {
  readonly actions: Action[] = [];
  readonly sent: Sent[] = [];
  readonly #setup: Setup<Node, State>;
  readonly #model: Model<Node, State>;
  readonly #world: World<Node>;
  readonly #looks = new Map<string, { readonly look: Look<State>; readonly text: string }>();
  readonly #frames: Frame[] = [];
  readonly #notes: Mark[] = [];
  readonly #cuts: Cuts;
  readonly #faults: RandomFaults;
  /** The first stop of a node that no injected fault explains. */
  #failure: NodeFailure | undefined;
  #failuresSeen = 0;
  /** When the reader dropped or delayed a message, by its number. */
  readonly #dropped = new Map<number, number>();
  readonly #delayed = new Map<number, number>();
  readonly #arrived = new Set<number>();
  #entriesSeen = 0;
  #hasChanged = true;

  constructor(setup: Setup<Node, State>, seed: number, level: FaultLevel) {
    this.#setup = level === "none" ? setup : { ...setup, toMs: setup.toMs + (setup.recoveryMs ?? 0) };
    const context: Context<State> = {
      now: () => this.now,
      isUp: (id) => this.#world.isUp(id),
      state: (id) => this.state(id),
      note: (id, text, label) => this.#note(id, text, label),
    };
    this.#model = setup.create(context);
    this.#world = new World<Node>({
      seed,
      nodes: setup.groups.flatMap(({ nodes }) => nodes),
      network: { delay: { minMs: setup.latencyMs, meanMs: setup.jitterMs } },
      trace: true,
      start: (host) => this.#model.start(host),
      observe: (node, id) => this.#observe(node, id),
      describe: (channel, message) => {
        const {
          topic,
          what,
          body = message,
        } = channel === "host/register"
          ? aboutGroups(message)
          : this.#model.describe(channel, message as never);
        return JSON.stringify({ topic, what, body: JSON.stringify(body, readable) });
      },
    });
    const held = new Set<number>();
    this.#world.network.onArrival((id) => {
      if (this.#dropped.has(id)) return "fails";
      const isHeld = this.#delayed.has(id) && !held.has(id);
      (isHeld ? held : this.#arrived).add(id);
      return isHeld ? delayMs : 0;
    });
    this.#cuts = new Cuts(this.#world);
    this.#faults = new RandomFaults(this.#world, setup, this.#cuts);
    if (level === "none") return;
    this.#faults.plan(level, seed);
    if (seed === setup.seed)
      this.#faults.planLeaderOutage(level, (id) => this.#looks.get(id)?.look.tone === "lead");
    planClients(this.#world, setup, context, (verb, args) => this.#command(verb, args));
  }

  get now(): number {
    return this.#world.now;
  }

  get digest(): string {
    return this.#world.digest;
  }

  state(id: string): State | undefined {
    return this.#looks.get(id)?.look.state;
  }

  /** Runs until a time, or until `stop` holds. */
  async advance(untilMs: number, stop?: () => boolean): Promise<void> {
    await this.#world.run(untilMs, () => {
      this.#sample();
      return stop?.() ?? false;
    });
  }

  /** Runs until the action's time, and performs it. Throws `LinkError` if the action is impossible. */
  async perform(action: Action): Promise<void> {
    const { at, verb, args } = action;
    const { fromMs, toMs } = this.#setup;
    if (at < Math.max(fromMs, this.now) || at > toMs)
      throw new LinkError(`its actions must be in the order of time, from ${fromMs} to ${toMs} ms`);
    await this.advance(at);
    if (!this.#apply(verb, args))
      throw new LinkError(`the action ${quote([verb, ...args].join(" "))} is not possible at ${at} ms`);
    this.actions.push(action);
    this.#hasChanged = true;
    this.#sample();
  }

  /** Returns false if there is no such action. */
  #apply(verb: string, args: readonly string[]): boolean {
    const world = this.#world;
    const [one = "", other = ""] = args;
    if (verb === "drop" || verb === "delay") {
      const message = this.sent.find(({ id }) => String(id) === one);
      const times = verb === "drop" ? this.#dropped : this.#delayed;
      if (message === undefined || args.length !== 1) return false;
      if (this.#arrived.has(message.id) || times.has(message.id)) return false;
      times.set(message.id, this.now);
      const fate = verb === "drop" ? "dropped" : "delayed";
      this.#note(undefined, `The message "${message.what}" from ${message.from} to ${message.to} is ${fate}`);
      return true;
    }
    const peers = this.#setup.groups
      .find(({ nodes }) => nodes.includes(one))
      ?.nodes.filter((id) => id !== one);
    if (verb === "cut" || verb === "heal") {
      if (peers === undefined || (args.length !== 1 && !(args.length === 2 && peers.includes(other))))
        return false;
      for (const peer of other ? [other] : peers) this.#setLink(one, peer, verb === "cut");
      const links = other ? `The link between ${one} and ${other} is` : `All links of ${one} are`;
      this.#note(undefined, `${links} ${verb === "cut" ? "cut" : "healed"}`);
      return true;
    }
    if (verb !== "crash" && verb !== "restart") return this.#command(verb, args);
    if (peers === undefined || args.length !== 1) return false;
    if (verb === "crash") world.crash(one);
    else if (world.isPaused(one)) world.resume(one);
    else world.start(one);
    return true;
  }

  #command(verb: string, args: readonly string[]): boolean {
    const command = this.#setup.commands.find((one) => one.verb === verb);
    if (command === undefined) return false;
    const { nodes = this.#world.ids, isJoint } = command;
    if (isJoint ? args.length > 0 : args.length !== 1 || !nodes.includes(args[0]!)) return false;
    this.#model.prepare?.(verb);
    for (const id of isJoint ? nodes : args) {
      const performer = this.#model.performer?.(verb) ?? id;
      if (!this.#world.isUp(performer)) this.#note(id, "is down, and does nothing");
      this.#world.on(performer, async (node) => {
        try {
          await this.#model.perform(verb, node, id);
        } catch (error) {
          this.#note(id, `gives up: ${(error as Error).message}`);
        }
      });
    }
    return true;
  }

  #setLink(one: string, other: string, isCut: boolean): void {
    this.#cuts.heal(one, other);
    if (isCut) this.#cuts.cut(one, other);
  }

  #note(node: string | undefined, text: string, label?: string): void {
    this.#notes.push({ at: this.now, node, kind: "note", text, label });
    this.#hasChanged = true;
  }

  #observe(node: Node, id: string): void {
    const look = this.#model.observe(node, id);
    const text = JSON.stringify(look);
    if (text === this.#looks.get(id)?.text) return;
    this.#looks.set(id, { look: JSON.parse(text), text });
    this.#hasChanged = true;
  }

  #stopped(failure: NodeFailure): void {
    const isRight = this.#faults.restartsAfter(failure);
    if (!isRight) this.#failure ??= failure;
    const text = isRight
      ? "stops itself, because it can no longer trust its disk"
      : `has failed: ${failure.error}`;
    this.#note(failure.node, text);
  }

  /** Called after each event. Adds a frame if anything has changed. */
  #sample(): void {
    const { trace, failures } = this.#world;
    while (this.#failuresSeen < failures.length) this.#stopped(failures[this.#failuresSeen++]!);
    for (; this.#entriesSeen < trace!.entries.length; this.#entriesSeen++) {
      const entry = trace!.entries[this.#entriesSeen]!;
      const { what, message, node, peer, atMs } = entry;
      if (["fault", "lifted", "crashed", "started"].includes(what)) this.#hasChanged = true;
      if (what !== "sent" || node === peer) continue;
      const sent: Sent = { ...readingOf(entry), id: message!, from: node!, to: peer!, at: atMs };
      this.sent.push(sent);
      this.#model.sent?.(sent);
    }
    if (!this.#hasChanged || this.#looks.size < this.#world.ids.length) return;
    this.#hasChanged = false;
    const overview = this.#model.overview();
    const failure = this.#failure;
    // The player needs only the last frame of each instant, and of the time before its start.
    if (this.#frames.at(-1)?.at === this.now || this.now <= this.#setup.fromMs) this.#frames.pop();
    this.#frames.push({
      ...overview,
      verdict: failure
        ? { ok: false, text: `${failure.node} has failed: ${failure.error}` }
        : overview.verdict,
      at: this.now,
      looks: Object.fromEntries(
        Array.from(this.#looks, ([id, { look }]) => [
          id,
          this.#model.toneOf ? { ...look, tone: this.#model.toneOf(id) } : look,
        ]),
      ),
      cuts: this.#cuts.links,
    });
  }

  /** Shows a message as standing still while it is delayed, and as ending where it was dropped. */
  #disturbed(message: Message): Message {
    const [droppedAt, heldAt] = [this.#dropped.get(message.id), this.#delayed.get(message.id)];
    const { sentAt, endAt } = message;
    const { latencyMs } = this.#setup;
    const held = heldAt !== undefined && { held: [heldAt, heldAt + delayMs] as const };
    if (droppedAt === undefined)
      return held
        ? { ...message, ...held, endAt: endAt < heldAt + delayMs ? endAt + delayMs : endAt }
        : message;
    const reach = Math.min(0.95, (Math.min(droppedAt, heldAt ?? droppedAt) - sentAt) / latencyMs);
    return { ...message, ...held, endAt: droppedAt, reach, isDropped: true };
  }

  /** Runs to the end. */
  async finish(): Promise<Omit<Recording, "captions">> {
    const { groups, fromMs, toMs, latencyMs } = this.#setup;
    await this.advance(toMs);
    const { entries } = this.#world.trace!;
    if (this.#frames.length === 0) throw new Error(`A node did not start: ${this.#world.failures[0]?.error}`);
    return {
      groups,
      from: fromMs,
      to: toMs,
      messages: messagesOf(entries, readingOf, latencyMs)
        .filter(({ endAt }) => endAt > fromMs)
        .map((message) => this.#disturbed(message)),
      marks: [...marksOf(entries).filter(({ kind }) => kind !== "failed"), ...this.#notes]
        .filter(({ at }) => at >= fromMs)
        .sort((a, b) => a.at - b.at),
      spans: [...spansOf(entries), ...this.#faults.spans],
      frames: this.#frames,
    };
  }
}
