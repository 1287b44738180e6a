import type { Host } from "@coterie/node-kit";
import { createRpc, type Rpc } from "@coterie/node-kit/rpc";
import type { NodeId, Wait } from "@coterie/ports";
import { inGroup } from "../protocol.ts";
import { AskedMembers, type Errand } from "./asked-members.ts";
import { channelsOf, gateOf, methods } from "./channels.ts";

/** The time limit that the caller has chosen. */
type Within = Wait & {
  readonly timeoutMs: number;
  /** @internal */
  readonly endsAtSilence?: boolean | undefined;
  /** @internal */
  readonly isUrgent?: boolean | undefined;
};

/** Checks whether the member responds. */
const question: Errand<unknown> = {
  what: "A question",
  method: methods.ask,
  request: { since: 0 },
  isQuestion: true,
};

/**
 * A node that neither votes nor holds the state. Members handle its requests, as far as their service allows (`ClientHandler`). Requests
 * and responses are bytes. A response never reflects an older state than earlier responses. A request may be sent again, so do
 * not change its bytes until the call has ended.
 */
export class LogClient implements Disposable {
  readonly #group: string;
  readonly #calls: Rpc;
  readonly #members: AskedMembers;
  #seen = 0;

  constructor(host: Host, group: string, members: readonly NodeId[]) {
    this.#group = group;
    this.#calls = createRpc(host, { channel: channelsOf(group).calls });
    gateOf(host, this.#calls);
    this.#members = new AskedMembers(host, members, this.#calls, question, group);
  }

  get leader(): NodeId | null {
    return this.#members.leader;
  }

  /** The highest log index in any response so far. */
  get seen(): number {
    return this.#seen;
  }

  get moves(): number {
    return this.#members.moves;
  }

  /**
   * Sends a command to a member. The command takes effect at most once. Throws `TimeoutError`, `BusyError`,
   * `MemberRefusedError`, `StoppedError`, or the signal's reason.
   */
  order(command: Uint8Array, within: Within): Promise<Uint8Array> {
    return this.#send(inGroup("A proposal", this.#group), command, false, within);
  }

  /** Asks a member for information. Throws the same errors. */
  ask(query: Uint8Array, within: Within): Promise<Uint8Array> {
    return this.#send(inGroup("A read", this.#group), query, true, within);
  }

  async #send(what: string, asked: Uint8Array, isQuestion: boolean, within: Within): Promise<Uint8Array> {
    const method = isQuestion ? methods.ask : methods.order;
    const request = { question: asked, since: this.#seen };
    const { endsAtSilence, isUrgent } = within;
    const bytes = isQuestion ? undefined : asked.length;
    const errand = {
      what,
      method,
      request,
      isQuestion,
      endsAtSilence,
      isUrgent,
      hasReserve: isUrgent,
      bytes,
    };
    const { result, index } = await this.#members.send(errand, within);
    this.#seen = Math.max(this.#seen, index);
    return result;
  }

  /**
   * Sends the requests from `next` to one member, one after another, until this client is closed. Switches to another member as
   * soon as the current member is silent or has no leader. Call `listen` once, because the client relies on it to detect such
   * members.
   */
  async listen(next: () => Uint8Array, heard: (answer: Uint8Array) => void): Promise<void> {
    const members = this.#members;
    for (let failures = 0; !members.closed.aborted;) {
      const member = members.current;
      try {
        const {
          result,
          index,
          leader,
          members: current,
        } = await members.callCurrent(methods.ask, {
          question: next(),
          since: this.#seen,
          membersVersion: members.membersVersion,
        });
        this.#seen = Math.max(this.#seen, index);
        heard(result);
        members.heardOf(leader, current);
        failures = 0;
      } catch {
        if (members.closed.aborted) return;
        members.moveOn(member);
        members.missed(++failures);
        await members.pause();
      }
    }
  }

  [Symbol.dispose](): void {
    this.#members[Symbol.dispose]();
    this.#calls[Symbol.dispose]();
  }
}
