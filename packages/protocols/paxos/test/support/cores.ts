import {
  Cores as AnyCores,
  type Envelope as AnyEnvelope,
  type Member as AnyMember,
  type CoresOptions,
} from "@coterie/consensus-suites/test/driven-cores";
import { PaxosCore } from "../../src/core/log/paxos-core.ts";
import type { Body } from "../../src/core/log/state.ts";

export { commands } from "@coterie/consensus-suites/test/driven-cores";
export type Member = AnyMember<Body>;
export type Envelope = AnyEnvelope<Body>;

/** Cores of Multi-Paxos on a network that is controlled by the test. */
export class Cores extends AnyCores<Body> {
  constructor(ids: readonly string[], options?: CoresOptions) {
    super((...parts) => new PaxosCore(...parts), ids, options);
  }
}
