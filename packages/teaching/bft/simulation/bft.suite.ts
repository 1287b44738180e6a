import { logSuite } from "@coterie/log-engine/contract";
import type { RegisterCall, Suite } from "@coterie/simulation";
import { bftInvariants } from "./invariants.ts";
import { byzantineOf, type Member, openMember } from "./members.ts";

const contract = logSuite<Member>({
  name: "bft",
  nodes: [4, 4, 7],
  settings: { liars: [false, true, true], elects: [false, false, true], forgets: [false, true] },
  node: (host, voters, options, { liars, elects, forgets }) =>
    openMember(host, voters, options, {
      liars: liars === true ? Math.floor((voters.length - 1) / 3) : 0,
      elects: elects === true,
      forgets: forgets === true,
    }),
  // A quorum may need all honest members.
  heals: "all",
});

/** The contract of all replicated logs, with up to a third Byzantine members. */
export const suite: Suite<Member, RegisterCall> = {
  ...contract,
  converged: (members) =>
    contract.converged!(members.filter((member) => !byzantineOf(member).has(member.status().id))),
  invariants: () => [...contract.invariants!(), ...bftInvariants()],
};
