import {
  Cores as AnyCores,
  type Envelope as AnyEnvelope,
  type Member as AnyMember,
  type CoresOptions,
} from "@coterie/consensus-suites/test/driven-cores";
import type { Body } from "../../src/core/election.ts";
import { RaftCore } from "../../src/core/raft-core.ts";
import type { Message } from "../../src/gen/raft.ts";

export { commands, recordsOf } from "@coterie/consensus-suites/test/driven-cores";
export type Envelope = AnyEnvelope<Body>;
export type Member = AnyMember<Body>;

/** Cores of Raft on a network that is controlled by the test. */
export class Cores extends AnyCores<Body> {
  constructor(ids: readonly string[], options?: CoresOptions) {
    super((...parts) => new RaftCore(...parts), ids, options);
  }
}

export function body<Case extends Body["$case"]>(message: Message, kind: Case) {
  if (message.body?.$case !== kind) throw new Error(`expected ${kind}, got ${message.body?.$case}`);
  return message.body.value as Extract<Body, { $case: Case }>["value"];
}

export const isKind =
  (...kinds: Body["$case"][]) =>
  ({ message }: Envelope): boolean =>
    kinds.includes(message.body!.$case);
