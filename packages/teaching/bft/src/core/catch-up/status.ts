import type { Message, Status, Vote } from "../../gen/bft.ts";
import type { Chain } from "../blocks/chain.ts";
import type { TendermintCore } from "../rounds/tendermint-core.ts";

type Body = NonNullable<Message["body"]>;

/** Returns which votes and proposals a member has. Other members send what is missing, which makes up for lost messages. */
export function statusOf(
  { height, previous, validators }: Chain,
  core: TendermintCore,
  request: Pick<Status, "requestId" | "replyTo">,
): Status {
  const { round } = core;
  const places = (votes: readonly Vote[]): number[] =>
    votes.map(({ validator }) => validators.placeOf(validator));
  const seen = [round - 1, round, round + 1]
    .filter((of) => of >= 0)
    .map((of) => {
      const { proposals, prevotes, precommits } = core.at(of);
      return {
        round: of,
        proposals: [...proposals.keys()],
        prevotes: places(prevotes.votes()),
        precommits: places(precommits.votes()),
      };
    });
  return { height, round, previous, seen, ...request };
}

/** Returns the messages that a member at the same height is missing, for the current rounds of both members. */
export function missing({ validators }: Chain, core: TendermintCore, { round, seen }: Status): Body[] {
  const own = core.round;
  const bodies: Body[] = [];
  const votes: Vote[] = [];
  for (const of of new Set([round - 1, round, round + 1, own - 1, own])) {
    if (of < 0 || of > own + 1) continue;
    const { proposals, prevotes, precommits } = core.at(of);
    const has = seen.find((one) => one.round === of);
    const lacks = (places: readonly number[] = []): ((vote: Vote) => boolean) => {
      const held = new Set(places);
      return ({ validator }) => !held.has(validators.placeOf(validator));
    };
    votes.push(...prevotes.votes().filter(lacks(has?.prevotes)));
    votes.push(...precommits.votes().filter(lacks(has?.precommits)));
    if (of !== round) continue;
    for (const [hash, proposal] of proposals)
      if (!has?.proposals.includes(hash)) bodies.push({ $case: "proposal", value: proposal });
  }
  if (votes.length > 0) bodies.push({ $case: "votes", value: { votes } });
  return bodies;
}
