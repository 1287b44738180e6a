// Draws docs/height.svg: `node --conditions=@coterie/source test/support/draw-docs.ts > docs/height.svg`
import { drawHeight } from "../../src/core/votes/draw-height.ts";
import { type Message, type Vote, VoteKind } from "../../src/gen/bft.ts";
import { ByzantineMember } from "./byzantine-member.ts";
import { Network, validators } from "./network.ts";

const network = new Network();
const votes = new Map<string, Vote>();
const note = (body: Message["body"]): true => {
  const heard =
    body?.$case === "votes" ? body.value.votes : body?.$case === "proposal" ? [body.value.vote!] : [];
  for (const vote of heard)
    if (vote.height === 1) votes.set(`${vote.validator}/${vote.round}/${vote.kind}/${vote.block}`, vote);
  return true;
};
const byzantine = new ByzantineMember(network, "a");
const others = ["b", "c", "d"];
for (const id of others) byzantine.answerStatus(id);
network.run(10);
network.propose("b", "x");
// Sends different blocks and votes to two halves, so that no block gets a quorum and the next member proposes.
for (const [i, id] of others.entries()) {
  const block = byzantine.propose(id, 0, i === 0 ? 1 : 2);
  byzantine.vote(id, VoteKind.PREVOTE, 0, block);
  for (const kind of [VoteKind.PROPOSAL, VoteKind.PREVOTE])
    note({ $case: "votes", value: { votes: [byzantine.sign(kind, 0, block)] } });
}
network.run(2_000, ({ message }) => note(message.body));
process.stdout.write(drawHeight(validators({ a: 1, b: 1, c: 1, d: 1 }), [...votes.values()]));
