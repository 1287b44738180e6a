import type { Host, NodeId } from "@coterie/host";
import type { LogOptions } from "@coterie/log-engine";
import type { Command, Registers } from "@coterie/log-engine/contract";
import type { BftNode } from "../src/node/bft-node.ts";
import { openBft } from "../src/node/create-bft.ts";
import { byzantineHost } from "./byzantine-host.ts";
import { ByzantineSignatures, FakeSignatures } from "./fake-signatures.ts";

/** Small blocks, so that many are full, and short timeouts, so that many rounds fail. */
const small = { blockBytesMax: 8_192, proposeTimeoutMs: 300, voteTimeoutMs: 100, roundTimeoutMs: 50 };

export type Member = BftNode<Command, boolean, string, number | null>;

const byzantineMembers: WeakMap<object, ReadonlySet<NodeId>> = new WeakMap();

/** Returns the Byzantine members of a simulated world. */
export function byzantineOf(member: object): ReadonlySet<NodeId> {
  return byzantineMembers.get(member) ?? new Set();
}

export interface Group {
  /** Number of Byzantine members, the last of the voters. Default: 0. */
  readonly liars?: number;
  /** Whether powers change with every command. Default: false. */
  readonly elects?: boolean;
  /** Whether members discard blocks that all of them have. Default: false. */
  readonly forgets?: boolean;
}

/** Opens a member whose state machine stores registers. */
export async function openMember(
  host: Host,
  voters: readonly NodeId[],
  options: LogOptions<Command, boolean, string, number | null>,
  { liars = 0, elects = false, forgets = false }: Group = {},
): Promise<Member> {
  const validators = voters.map((id) => ({ id, publicKey: FakeSignatures.keyOf(id) }));
  const among = new Set(voters.slice(voters.length - liars));
  if (elects) {
    const machine = options.stateMachine as Registers;
    const powerOf = (id: NodeId, i: number): number =>
      among.has(id) ? 1 : 1 + ((machine.history.digest + i) & 1);
    const ask = machine.query.bind(machine);
    const elected = (): unknown => validators.map((one, i) => ({ ...one, power: powerOf(one.id, i) }));
    machine.query = (key) => (key === "voters" ? (elected() as never) : ask(key));
  }
  const signatures = new ByzantineSignatures(host.id);
  const member = await openBft(
    among.has(host.id) ? byzantineHost(host, signatures) : host,
    {
      ...options,
      ...small,
      validators,
      privateKey: "quick",
      elect: elects ? "voters" : undefined,
      history: forgets ? "needed" : "all",
    },
    signatures,
  );
  byzantineMembers.set(member, among);
  return member;
}
