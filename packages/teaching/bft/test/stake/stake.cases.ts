import test from "ava";
import { textOfVote } from "../../src/core/signatures.ts";
import type { BftValidator, Evidence } from "../../src/index.ts";
import {
  type AccountBalance,
  createKeys,
  type Keys,
  type OrderAction,
  type StakeCommand,
  signOrder,
  stake,
  verifyEvidence,
} from "../../src/index.ts";
import { Ed25519Signatures } from "../../src/node/keys.ts";

const chain = "coins.test";
const made = new Map(["a", "b", "c", "d", "rich"].map((name) => [name, createKeys()]));
const people = (name: string): Keys => made.get(name)!;
const validators = ["a", "b", "c", "d"].map((id) => ({ id, publicKey: people(id).publicKey, power: 100 }));
const balances = { [people("rich").publicKey]: 1_000 };

class Bank {
  readonly #machine = stake({ chain, validators, balances, unbondingMs: 1_000, punishment: 0.1 });
  now = 0;
  #index = 0;

  do(command: StakeCommand): string {
    const answer = this.#machine.apply(command, { index: ++this.#index, time: this.now });
    return answer.done ? "done" : answer.refused;
  }

  order(who: string, number: number, wish: OrderAction): string {
    return this.do(signOrder(chain, people(who).privateKey, number, wish));
  }

  has(who: string): AccountBalance {
    return this.#machine.query({ account: people(who).publicKey }) as AccountBalance;
  }

  get powers(): string {
    const elected = this.#machine.query("validators") as readonly BftValidator[];
    return elected
      .map(({ id, power }) => `${id}${power}`)
      .sort()
      .join(" ");
  }
}

function lie(
  id: string,
  over: { chain?: string; blocks?: [string, string]; height?: number } = {},
): Evidence {
  const signatures = new Ed25519Signatures(people(id).privateKey);
  const { blocks = ["X", "Y"], height = 7 } = over;
  const [one, other] = blocks.map((block) => {
    const vote = { kind: 1 as const, height, round: 0, block, since: undefined, validator: id };
    return { ...vote, signature: signatures.sign(textOfVote(over.chain ?? chain, vote)) };
  });
  return { validator: id, votes: [one!, other!] };
}

test("voting power equals the stake until it is withdrawn", (t) => {
  const bank = new Bank();
  t.is(bank.powers, "a100 b100 c100 d100");
  t.is(bank.order("rich", 1, { do: "bond", id: "e", amount: 300 }), "done");
  t.is(bank.powers, "a100 b100 c100 d100 e300");
  t.is(bank.order("rich", 2, { do: "unbond", amount: 300 }), "done");
  t.is(bank.powers, "a100 b100 c100 d100");
  t.deepEqual(bank.has("rich"), { free: 700, bonded: 0, leaving: 300, orders: 2 });
  bank.now = 1_000;
  t.is(bank.order("rich", 3, { do: "pay", to: people("a").publicKey, amount: 1_000 }), "done");
  t.deepEqual(bank.has("a"), { free: 1_000, bonded: 100, leaving: 0, orders: 0 });
});

test("an order is valid once, on its chain, with its owner's signature and a sufficient balance", (t) => {
  const bank = new Bank();
  const pay: OrderAction = { do: "pay", to: people("a").publicKey, amount: 10 };
  const order = signOrder(chain, people("rich").privateKey, 1, pay);
  t.is(bank.do(signOrder("other", people("rich").privateKey, 1, pay)), "the signature is not the owner's");
  t.is(bank.do({ ...order, wish: { ...pay, amount: 999 } }), "the signature is not the owner's");
  t.is(bank.do(order), "done");
  t.is(bank.do(order), "the account's next order has number 2");
  for (const amount of [0, -5, 0.5, 2 ** 53, Number.NaN])
    t.regex(bank.order("rich", 2, { ...pay, amount }), /whole number/);
  t.is(bank.order("rich", 2, { ...pay, amount: 991 }), "the account has 990");
  t.is(bank.order("rich", 2, { do: "bond", id: "a", amount: 1 }), "another account has staked on this node");
  for (const nonsense of [
    null,
    {},
    { evidence: null },
    { evidence: { votes: [] } },
    { ...order, number: 2, wish: null },
  ])
    t.notThrows(() => bank.do(nonsense as never));
  t.is(bank.has("rich").free, 990);
});

test("22: contradicting votes cost a validator a part of its stake and its vote, once", (t) => {
  const bank = new Bank();
  t.is(bank.do({ evidence: lie("b", { blocks: ["X", "X"] }) }), "the evidence is not valid");
  t.is(bank.do({ evidence: lie("b", { chain: "other" }) }), "the evidence is not valid");
  const forged = lie("c");
  const framed = forged.votes.map((vote) => ({ ...vote, validator: "b" })) as unknown as Evidence["votes"];
  t.is(bank.do({ evidence: { validator: "b", votes: framed } }), "the evidence is not valid");
  t.is(bank.powers, "a100 b100 c100 d100");
  t.is(bank.do({ evidence: lie("b") }), "done");
  t.is(bank.powers, "a100 c100 d100");
  t.deepEqual(bank.has("b"), { free: 0, bonded: 0, leaving: 90, orders: 0 });
  t.is(bank.do({ evidence: lie("b") }), "the validator was already punished for this height");
  t.is(bank.order("c", 1, { do: "unbond", amount: 100 }), "done");
  t.is(bank.do({ evidence: lie("c") }), "done", "a stake in the unbonding period can be slashed");
  t.is(bank.has("c").leaving, 90);
  bank.now = 1_000;
  t.is(bank.order("c", 2, { do: "pay", to: people("a").publicKey, amount: 90 }), "done");
  t.is(bank.do({ evidence: lie("c", { height: 8 }) }), "nothing of this validator is at stake");
});

test("amounts that could become inexact are refused at the start, and a key that is none verifies nothing", (t) => {
  const rich = (amount: number) => ({ balances: { [people("rich").publicKey]: amount } });
  t.notThrows(() => stake({ chain, validators, ...rich(2 ** 50 - 401), validatorsMax: 200 }));
  for (const more of [rich(2 ** 50 - 400), rich(0.5), rich(-1), { validators: [] }, { validatorsMax: 201 }])
    t.throws(() => stake({ chain, validators, ...more }), { code: "BFT_OPTION" });
  t.false(verifyEvidence(chain, "no key", lie("a")));
});

test("stake refuses options that would silently give other balances", (t) => {
  const options = { chain: "c", validators: [{ id: "a", publicKey: createKeys().publicKey }] };
  stake({ ...options, balances: {}, punishment: 1 });
  for (const [mistake, message] of [
    [{ balance: {} }, /Did you mean balances/],
    [{ balances: new Map() }, /must be a plain object/],
    [{ punishment: 5 }, /is a fraction/],
  ])
    t.throws(() => stake({ ...options, ...mistake }), { code: "BFT_OPTION", message });
});
