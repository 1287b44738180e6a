import type { Channel, Host, NodeId, Random } from "@coterie/host";
import { textOfBlock } from "../src/core/signatures.ts";
import { type Message, type Proposal, type Vote, VoteKind } from "../src/gen/bft.ts";
import { type ByzantineSignatures, FakeSignatures } from "./fake-signatures.ts";
import { Forger } from "./forger.ts";

type Body = NonNullable<Message["body"]>;

const withholdable = ["batch", "proposal", "votes", "decisions", undefined, undefined] as const;

/**
 * Wraps a host so that an honest member on it becomes Byzantine: outgoing messages are changed and signed again with the
 * member's key, so that each is valid on its own. The member sends different votes to different members, votes for any block
 * that it knows, proposes two blocks in one round, drops messages, and repeats old ones. It also forges messages of
 * other members, and withholds one kind of message from a member for a long time.
 */
export function byzantineHost(host: Host, signatures: ByzantineSignatures): Host {
  const random = host.random.fork("liar");
  const open: Host["transport"]["open"] = (name, codec, options) => {
    const channel = host.transport.open(name, codec, options);
    if (name.endsWith("/snapshots")) return channel;
    const honest = channel as unknown as Channel<Message>;
    return new ByzantineChannel(
      honest,
      signatures,
      random,
      new Forger(host.id, signatures, random),
    ) as unknown as typeof channel;
  };
  return withOverrides(host, { transport: withOverrides(host.transport, { open }) });
}

function withOverrides<Target extends object>(target: Target, over: Partial<Target>): Target {
  return new Proxy(target, {
    get(of, key) {
      if (key in over) return over[key as keyof Target];
      const value = Reflect.get(of, key, of);
      return typeof value === "function" ? value.bind(of) : value;
    },
  });
}

class ByzantineChannel implements Channel<Message> {
  readonly #channel: Channel<Message>;
  readonly #signatures: ByzantineSignatures;
  readonly #random: Random;
  /** Known blocks by height and round. */
  readonly #knownBlocks: Map<string, string[]> = new Map();
  readonly #past: Message[] = [];
  readonly #forger: Forger;
  /** The kind of message that each member does not get at present. */
  readonly #withheld: Map<NodeId, Body["$case"] | undefined> = new Map();

  constructor(channel: Channel<Message>, signatures: ByzantineSignatures, random: Random, forger: Forger) {
    this.#forger = forger;
    this.#channel = channel;
    this.#signatures = signatures;
    this.#random = random;
  }

  get name(): string {
    return this.#channel.name;
  }

  send(to: NodeId, message: Message): boolean {
    const { body } = message;
    this.#forger.note(to, body);
    if (this.#random.between(1, 40) === 1)
      this.#withheld.set(to, withholdable[this.#random.between(0, withholdable.length - 1)]);
    const mood = this.#random.between(1, 10);
    if (mood === 1 || this.#withheld.get(to) === body?.$case) return false;
    const forged = mood === 3 ? this.#forger.forge() : undefined;
    if (forged) this.#channel.send(to, { body: forged });
    if (mood === 2 && this.#past.length > 0)
      this.#channel.send(to, this.#past[this.#random.between(0, this.#past.length - 1)]!);
    const said: Message = { body: mood > 5 ? body : body && this.#corrupt(body) };
    if (this.#past.length < 200) this.#past.push(said);
    return this.#channel.send(to, said);
  }

  #corrupt(body: Body): Body {
    if (body.$case === "votes")
      return { $case: "votes", value: { votes: body.value.votes.map((vote) => this.#changeVote(vote)) } };
    if (body.$case === "proposal") return { $case: "proposal", value: this.#propose(body.value) };
    if (body.$case === "status")
      return { ...body, value: { ...body.value, height: this.#random.between(1, 9) } };
    return body;
  }

  #isOwn({ validator }: Vote): boolean {
    return FakeSignatures.keyOf(validator) === this.#signatures.publicKey;
  }

  /** Replaces the member's own vote with another one. Votes of others cannot be changed. */
  #changeVote(vote: Vote): Vote {
    if (!this.#isOwn(vote)) return vote;
    const { height, round } = vote;
    const blocks = [
      "",
      ...(this.#knownBlocks.get(`${height}/${round}`) ?? []),
      ...(this.#knownBlocks.get(`${height}/0`) ?? []),
    ];
    const block = blocks[this.#random.between(0, blocks.length - 1)]!;
    const since = this.#random.between(1, 4) === 1 && round > 0 ? round - 1 : undefined;
    return this.#signatures.resign({
      ...vote,
      block,
      since: vote.kind === VoteKind.PREVOTE ? since : undefined,
    });
  }

  #propose(proposal: Proposal): Proposal {
    const { block, vote, references } = proposal;
    if (!block || !vote || !this.#isOwn(vote)) return proposal;
    const other = { ...block, time: block.time + this.#random.between(0, 3) };
    const fewer = references.slice(1);
    const hash = this.#signatures.hash(Buffer.from(textOfBlock(other, fewer)));
    this.#note(vote.height, vote.round, hash);
    const resigned = this.#signatures.resign({ ...vote, block: hash, since: undefined });
    return { block: other, vote: resigned, proof: [], references: fewer };
  }

  #note(height: number, round: number, hash: string): void {
    const place = `${height}/${round}`;
    this.#knownBlocks.set(place, [...(this.#knownBlocks.get(place) ?? []), hash]);
  }

  receive(receiver: (from: NodeId, message: Message) => void): void {
    this.#channel.receive((from, message) => {
      const { body } = message;
      this.#forger.note(from, body);
      const vote = body?.$case === "proposal" ? body.value.vote : undefined;
      if (vote) this.#note(vote.height, vote.round, vote.block);
      // The member's core has not signed its lies. If they came back, it would stop as if its disk had lost them.
      if (vote && this.#isOwn(vote)) return;
      if (body?.$case !== "votes") return receiver(from, message);
      const votes = body.value.votes.filter((one) => !this.#isOwn(one));
      receiver(from, { body: { $case: "votes", value: { votes } } });
    });
  }

  drained(to: NodeId): Promise<void> {
    return this.#channel.drained(to);
  }

  [Symbol.dispose](): void {
    this.#channel[Symbol.dispose]();
  }
}
