import { sizeOf } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import type { ProposeRequest, ProposeResponse } from "../../gen/leader.ts";
import type { LeaderOptions } from "../leader-options.ts";

/** A command to forward to the leader. */
export interface Forwarded {
  readonly id: number;
  readonly data: Uint8Array;
  readonly version?: number | undefined;
  /** The number of the last request that contained the command; 0 if there is none. */
  request: number;
}

/** The part of a member's state that forwarding needs. */
export interface Forwarder {
  readonly now: number;
  readonly term: number;
  readonly options: LeaderOptions;
  send(to: NodeId, body: { $case: "proposeRequest"; value: ProposeRequest }): void;
}

/** How many times the response timeout can double. */
const doublingsMax = 4;
/** Requests up to this size can be repeated without filling a link. */
const smallBytes = 1_024;

/**
 * Forwards a follower's proposals to the leader of one term, in order and in windows. Every request has its own number, even if
 * it is a repetition. A response names its request, and says nothing about commands that were sent later.
 *
 * Without a response, a request may still be on its way. So the follower repeats only a small first request, and otherwise asks
 * with an empty request, which stays behind the others. It sends commands again once a response shows that they were lost. The
 * timeout does not grow once the round trip is known, because a client's lease may depend on the next command.
 */
export class Forwarding {
  readonly term: number;
  readonly #process: number;
  readonly #unacknowledged: Forwarded[] = [];
  /** The sequence number of the first unacknowledged command. */
  #sequence = 1;
  /** How many of the unacknowledged commands were sent, and their total size. */
  #sent = 0;
  #sentBytes = 0;
  /** Whether the leader accepted no command of the last request, because it has no room or an earlier request was lost. */
  #refused = false;
  #resendAt = 0;
  /** How often the first request was repeated since the leader's last response. */
  #silences = 0;
  #requests = 0;
  /** The number of the last request that had commands. */
  #lastFilled = 0;
  /** The round trip that the transport has measured. */
  #linkMs = 0;
  /** The request whose response is used to measure the round trip time. */
  #timed: { readonly request: number; readonly at: number } | null = null;
  /** A smoothed value that rises faster than it falls. 0 before the first response. */
  #roundTripMs = 0;

  constructor(term: number, process: number) {
    this.#process = process;
    this.term = term;
  }

  get isEmpty(): boolean {
    return this.#unacknowledged.length === 0;
  }

  /** When the first request must be sent again. */
  get deadline(): number {
    return this.isEmpty ? Number.POSITIVE_INFINITY : this.#resendAt;
  }

  add(command: Forwarded): void {
    command.request = 0;
    this.#unacknowledged.push(command);
  }

  /** Removes a command that was never sent. No later command was sent either, so they may all move up. Returns whether it did. */
  withdraw(command: Forwarded): boolean {
    const at = command.request === 0 ? this.#unacknowledged.indexOf(command, this.#sent) : -1;
    if (at >= 0) this.#unacknowledged.splice(at, 1);
    return at >= 0;
  }

  flush(s: Forwarder, leader: NodeId): void {
    if (this.isEmpty) return;
    const { links, inFlightBytesMax, messageBytesMax } = s.options;
    this.#linkMs = links?.roundTripMs(leader, s.now) ?? 0;
    const isOut = this.#sent > 0 || this.#refused;
    if (isOut && s.now >= this.#resendAt) {
      this.#silences = Math.min(this.#silences + 1, doublingsMax);
      this.#send(s, leader, 0, this.#sent === 0 || this.#isFirstSmall() ? this.#firstRequest() : []);
      this.#expectAnswer(s);
    }
    // While the leader has no room, only one request at a time is sent.
    if (this.#refused) return;
    // Half of the window, so that acknowledgements still fit on the link.
    const windowBytes = links?.windowBytes(leader, inFlightBytesMax / 2, s.now) ?? inFlightBytesMax / 2;
    const messageBytes = links?.messageBytes(leader, messageBytesMax, s.now) ?? messageBytesMax;
    // A second command keeps the link busy while the response to a large one is on its way.
    while (
      this.#sent < this.#unacknowledged.length &&
      this.#sentBytes < (this.#sent < 2 ? inFlightBytesMax / 2 : windowBytes)
    ) {
      if (this.#sent === 0) this.#expectAnswer(s);
      const commands = fitting(this.#unacknowledged, this.#sent, messageBytes);
      this.#send(s, leader, this.#sent, commands);
    }
  }

  #expectAnswer({ now, options }: Forwarder): void {
    const waitMs = 2 * (options.heartbeatIntervalMs + this.#roundTripMs);
    const patience = this.#roundTripMs > 0 ? 1 : 2 ** this.#silences;
    this.#resendAt = now + Math.max(Math.min(waitMs * patience, options.electionTimeoutMs), 2 * this.#linkMs);
  }

  /** Whether the first request is small. Stops counting early, because many commands may be waiting. */
  #isFirstSmall(): boolean {
    let bytes = 0;
    for (const command of this.#unacknowledged) {
      if (command.request !== this.#unacknowledged[0]!.request) break;
      bytes += sizeOf(command);
      if (bytes > smallBytes) return false;
    }
    return true;
  }

  /** The commands of the first outstanding request. */
  #firstRequest(): readonly Forwarded[] {
    const { request } = this.#unacknowledged[0]!;
    const end = this.#unacknowledged.findIndex((command) => command.request !== request);
    return this.#unacknowledged.slice(0, end < 0 ? undefined : end);
  }

  /** Sends one request with these commands. `at` is the position of the first among the unacknowledged commands. */
  #send(s: Forwarder, leader: NodeId, at: number, commands: readonly Forwarded[]): void {
    const request = ++this.#requests;
    if (commands.length > 0) this.#lastFilled = request;
    for (const command of commands) command.request = request;
    for (const command of commands.slice(this.#sent - at)) this.#sentBytes += sizeOf(command);
    this.#sent = Math.max(this.#sent, at + commands.length);
    this.#timed ??= { request, at: s.now };
    const proposals = commands.map(({ id, data, version }) =>
      version === undefined ? { id, data } : { id, data, version },
    );
    const sequence = this.#sequence + at;
    const value = { epoch: s.options.epoch, sequence, proposals, request, process: this.#process };
    s.send(leader, { $case: "proposeRequest", value });
  }

  /** Called when the leader has accepted every command before `next`. */
  acknowledge(s: Forwarder, { epoch, next, request = 0, process }: ProposeResponse): void {
    if (epoch !== s.options.epoch || process !== this.#process) return;
    this.#measure(s.now, request);
    const count = Math.min(next - this.#sequence, this.#unacknowledged.length);
    if (count < 0 || this.isEmpty) return;
    const taken = this.#unacknowledged.splice(0, count);
    for (const command of taken.slice(0, this.#sent)) this.#sentBytes -= sizeOf(command);
    this.#sequence += count;
    this.#sent = Math.max(0, this.#sent - count);
    // Whether the first command that the leader has not accepted was in the acknowledged request or in an earlier request.
    const first = this.#unacknowledged[0]?.request ?? 0;
    const passedOver = first > 0 && request >= first;
    if (passedOver) {
      this.#sent = 0;
      this.#sentBytes = 0;
    }
    if (!passedOver && count === 0) return;
    this.#refused = count === 0 && request <= this.#lastFilled;
    this.#silences = 0;
    this.#expectAnswer(s);
  }

  #measure(now: number, request: number): void {
    const timed = this.#timed;
    if (timed === null || request < timed.request) return;
    this.#timed = null;
    if (request > timed.request) return;
    const tookMs = now - timed.at;
    const known = this.#roundTripMs;
    // One slow response must not slow down all later repetitions.
    this.#roundTripMs = known === 0 ? tookMs : known + (tookMs - known) / (tookMs > known ? 2 : 4);
  }
}

/** As many commands as fit into one message, but at least one. */
function fitting(commands: readonly Forwarded[], from: number, bytesMax: number): readonly Forwarded[] {
  let bytes = 0;
  let to = from;
  for (; to < commands.length; to++) {
    bytes += sizeOf(commands[to]!);
    if (to > from && bytes > bytesMax) break;
  }
  return commands.slice(from, to);
}
