import type { ClientHandler, Within } from "@coterie/log-engine";
import type { Clock, NodeId } from "@coterie/ports";
import { type ByteCodec, values } from "@coterie/state-machine";
import type { Answer, Command, Query, Question, Result } from "../../core/machine.ts";
import type { CoordinationLog } from "../../options.ts";
import { validCommand, validQuestion } from "../../validate-requests.ts";
import { continueAfter, isUnchanged, type LongPoll } from "./long-poll.ts";

export interface ClientQuery {
  readonly query: Query;
  /** Whether the read is linearizable. Otherwise, the member reads its own copy of the state. */
  readonly isFresh: boolean;
  /** Whether to wait until something has changed. */
  readonly waits: boolean;
}

/** The formats of requests and responses. */
export const codecs: {
  readonly command: ByteCodec<Command>;
  readonly result: ByteCodec<Result>;
  readonly query: ByteCodec<ClientQuery>;
  readonly answer: ByteCodec<Answer>;
} = { command: values(), result: values(), query: values(), answer: values() };

/** A client gets a response at least this often, even if nothing has changed. */
const pollMs = 250;

/**
 * Serves clients that have no copy of the state. Adds the verified name of the client to each request. The state machine checks
 * the client's rights when it applies the request.
 */
export function clientRequests(
  log: CoordinationLog,
  clock: Clock,
  longPoll: LongPoll,
  isMember: (node: NodeId) => boolean = () => true,
): ClientHandler {
  const signed = <Request extends object>(request: Request, from: NodeId): Request & { as?: string } =>
    isMember(from) ? request : { ...request, as: from };
  const poll = async (query: Question, { signal, timeoutMs }: Within): Promise<Answer> => {
    const deadline = clock.now() + Math.min(pollMs, timeoutMs);
    for (let next = query; ;) {
      const answer = await longPoll.poll(next, { signal, deadline });
      if (!isUnchanged(next, answer) || clock.now() >= deadline) return answer;
      next = continueAfter(next, answer);
    }
  };
  return {
    async order(bytes, from, wait) {
      const order = validCommand(codecs.command.decode(bytes), from);
      return codecs.result.encode(await log.propose(signed(order, from), wait));
    },
    async ask(bytes, from, wait) {
      const { query, isFresh, waits } = codecs.query.decode(bytes);
      const question = signed(validQuestion(query), from);
      const consistency = isFresh ? "linearizable" : "stale";
      const answer = waits ? poll(question, wait) : log.read(question, { ...wait, consistency });
      return codecs.answer.encode(await answer);
    },
  };
}
