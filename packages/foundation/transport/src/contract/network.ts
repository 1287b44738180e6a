import type { Transport } from "@coterie/ports";

/** Creates the transports that a case tests. */
export interface NetworkUnderTest {
  /** Creates a transport with this id. The network between the transports of a case must not lose messages. */
  transport(id: string): Promise<Transport>;
  /** Lets real or virtual time pass, and delivers the messages that are due. */
  pass(ms: number): Promise<void>;
  close(): Promise<void>;
}

/** Creates a network for one case. */
export type NetworkFactory = () => Promise<NetworkUnderTest>;

/** One requirement of `Transport`. `run` rejects with an assertion error if the transport breaks it. */
export interface ContractCase {
  readonly name: string;
  run(factory: NetworkFactory): Promise<void>;
}
