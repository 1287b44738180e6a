import {
  Cores as AnyCores,
  type Envelope as AnyEnvelope,
  type Member as AnyMember,
  type CoresOptions,
} from "@coterie/consensus-suites/test/driven-cores";
import type { Body } from "../../src/core/state.ts";
import { ZabCore } from "../../src/core/zab-core.ts";

export { commands } from "@coterie/consensus-suites/test/driven-cores";
export type Member = AnyMember<Body>;
export type Envelope = AnyEnvelope<Body>;

/** Cores of Zab on a network that is controlled by the test. */
export class Cores extends AnyCores<Body> {
  constructor(ids: readonly string[], options?: CoresOptions) {
    super((...parts) => new ZabCore(...parts), ids, options);
  }
}
