import { deepEqual, ok } from "node:assert/strict";
import { checkStateMachine } from "@coterie/log-engine/testing";
import { allowMissIfShort, depth } from "@coterie/test-support";
import test from "ava";
import { textOfVote } from "../../src/core/signatures.ts";
import { createKeys, signOrder, stake } from "../../src/index.ts";
import { Ed25519Signatures } from "../../src/node/keys.ts";

const chain = "coins.test";
const people = Object.fromEntries(["a", "b", "c", "rich", "poor", "new"].map((name) => [name, createKeys()]));
const keyOf = (name) => people[name].publicKey;
const signers = Object.fromEntries(
  Object.keys(people).map((name) => [name, new Ed25519Signatures(people[name].privateKey)]),
);
const validators = ["a", "b", "c"].map((id) => ({ id, publicKey: keyOf(id), power: 100 }));
const balances = { [keyOf("rich")]: 1_000, [keyOf("poor")]: 10 };
const options = { chain, validators, balances, unbondingMs: 500, punishment: 0.1, validatorsMax: 3 };
const total = 1_310;
const drawOptions = (random) => ({
  ...options,
  unbondingMs: [1, 2, 5, 5_000][random.between(0, 3)],
  punishment: [0, 0.125, 0.5, 1][random.between(0, 3)],
  validatorsMax: random.between(1, 4),
});

/** Accounts with what they can spend, have staked, and have withdrawn from a stake. */
class Model {
  accounts = new Map();

  constructor(settings, reach) {
    Object.assign(this, { settings, reach });
    for (const { id, power } of validators) this.account(id).staked = power;
    for (const { id } of validators) this.account(id).node = id;
    this.account("rich").free = 1_000;
    this.account("poor").free = 10;
  }

  account(name) {
    const known = this.accounts.get(name);
    const account = known ?? { free: 0, staked: 0, node: "", withdrawn: [], orders: 0, punished: new Set() };
    this.accounts.set(name, account);
    return account;
  }

  atStake = ({ staked, withdrawn }) => staked + withdrawn.reduce((sum, { amount }) => sum + amount, 0);

  /** Amounts are free after the unbonding period, from the account's next order on. */
  release(account, now) {
    for (const { at } of account.withdrawn) {
      this.reach("an amount is free at its first moment", at + this.settings.unbondingMs === now);
      this.reach("an amount is not free yet", at + this.settings.unbondingMs > now);
    }
    for (const { amount, at } of account.withdrawn)
      if (at + this.settings.unbondingMs <= now) account.free += amount;
    account.withdrawn = account.withdrawn.filter(({ at }) => at + this.settings.unbondingMs > now);
  }

  order({ who, signer, number, wish }, now) {
    const account = this.accounts.get(who);
    if (account === undefined) return "the account has nothing";
    if (number !== account.orders + 1) return `the account's next order has number ${account.orders + 1}`;
    if (signer !== who) return "the signature is not the owner's";
    if (wish.amount <= 0 || wish.amount % 1 !== 0) return "the amount is not a positive whole number";
    this.release(account, now);
    const has = wish.do === "unbond" ? account.staked : account.free;
    if (wish.amount > has) return `the account has ${has}`;
    const others = [...this.accounts.values()].filter((other) => other !== account);
    if (wish.do === "unbond") {
      if (wish.amount === has && others.every(({ staked }) => staked === 0))
        return "there must be at least one validator";
      account.staked -= wish.amount;
      account.withdrawn.push({ amount: wish.amount, at: now });
    } else if (wish.do === "bond") {
      if (wish.id === "") return "the node id is invalid";
      if (account.node !== wish.id && this.atStake(account) > 0)
        return `the account has staked on ${account.node}`;
      if (others.some((other) => other.node === wish.id && this.atStake(other) > 0))
        return "another account has staked on this node";
      Object.assign(account, {
        node: wish.id,
        staked: account.staked + wish.amount,
        free: account.free - wish.amount,
      });
    } else {
      if (wish.to === "") return "the recipient is not a valid public key";
      account.free -= wish.amount;
      this.account(wish.to).free += wish.amount;
    }
    account.orders++;
    return "done";
  }

  /** A part of everything at stake is lost, rounded up, and the rest is withdrawn. */
  evidence({ node, signer, height }, now) {
    const [name, account] =
      [...this.accounts].find(([, one]) => one.node === node && this.atStake(one) > 0) ?? [];
    if (account === undefined) return "nothing of this validator is at stake";
    if (account.punished.has(height)) return "the validator was already punished for this height";
    if (signer !== name) return "the evidence is not valid";
    this.release(account, now);
    account.punished.add(height);
    const left = (amount) => Math.floor(amount * (1 - this.settings.punishment));
    this.reach("a withdrawn amount is slashed", account.withdrawn.length > 0);
    for (const one of account.withdrawn) one.amount = left(one.amount);
    if (left(account.staked) > 0) account.withdrawn.push({ amount: left(account.staked), at: now });
    account.staked = 0;
    return "done";
  }

  get elected() {
    const all = [...this.accounts].filter(([, { staked }]) => staked > 0);
    all.sort(([a, one], [b, other]) => other.staked - one.staked || (keyOf(a) < keyOf(b) ? -1 : 1));
    this.reach("more stakes than validators", all.length > this.settings.validatorsMax);
    return all
      .slice(0, this.settings.validatorsMax)
      .map(([name, { node, staked }]) => ({ id: node, publicKey: keyOf(name), power: staked }));
  }
}

function evidenceOf({ node, signer, height }) {
  const votes = ["X", "Y"].map((block) => {
    const vote = { kind: 1, height, round: 0, block, since: undefined, validator: node };
    return { ...vote, signature: signers[signer].sign(textOfVote(chain, vote)) };
  });
  return { evidence: { validator: node, votes } };
}

function orderOf({ who, signer, number, wish }) {
  const sent = wish.do === "pay" ? { ...wish, to: wish.to && keyOf(wish.to) } : wish;
  return { ...signOrder(chain, people[signer].privateKey, number, sent), from: keyOf(who) };
}

const outcomes = [
  "done",
  "the account has nothing",
  "the account's next order has number",
  "the signature is not the owner's",
  "the amount is not a positive whole number",
  "the account has",
  "there must be at least one validator",
  "the node id is invalid",
  "the account has staked",
  "another account has staked on this node",
  "the recipient is not a valid public key",
  "nothing of this validator is at stake",
  "the validator was already punished for this height",
  "the evidence is not valid",
];

test("accounts and validators have what drawn orders leave them, and nothing is created", async (t) => {
  let model = new Model(options);
  /** The drawn request of each command. */
  const requests = new Map();
  let burned = 0;
  await t.notThrowsAsync(
    checkStateMachine({
      seeds: depth(24),
      commands: 50,
      pauseMsMax: 2,
      situations: [
        ...outcomes,
        "an amount is free at its first moment",
        "an amount is not free yet",
        "a withdrawn amount is slashed",
        "more stakes than validators",
      ],
      settings: drawOptions,
      create: (_, { settings }) => stake(settings).fresh(),
      isRefused: ({ done }) => !done,
      model: ({ settings, reach }) => {
        model = new Model(settings, reach);
        burned = 0;
        return {
          apply(command, { time }) {
            const request = requests.get(command);
            const outcome = request.node ? model.evidence(request, time) : model.order(request, time);
            reach(outcome.replace(/ \d+$|(?<=staked) on \w$/, ""));
            return outcome === "done" ? { done: true } : { done: false, refused: outcome };
          },
        };
      },
      draw: (random, _machine, _at, { pick, isLikely: chance, oneOf }) => {
        const stakers = [...model.accounts].filter(([, one]) => model.atStake(one) > 0).map(([name]) => name);
        const who = (chance(0.5) && pick(stakers)) || pick(Object.keys(people));
        const signer = chance(0.9) ? who : "poor";
        const { orders = 0, free = 0, staked = 0, node } = model.accounts.get(who) ?? {};
        const action = oneOf({
          pay: () => "pay",
          bond: () => "bond",
          unbond: () => "unbond",
          evidence: [0.6, () => "evidence"],
        });
        const isEvidence = action === "evidence";
        const most = action === "unbond" ? staked : free;
        const amount = chance(0.15) ? pick([0, 0.5, most + 1]) : pick([most, random.between(0, most), 1]);
        const id = chance(0.7) && node ? node : pick(["a", "b", "c", "d", "e", ""]);
        const wish = {
          pay: { do: "pay", to: pick([...Object.keys(people), ""]), amount },
          bond: { do: "bond", id, amount },
          unbond: { do: "unbond", amount },
        };
        const request = isEvidence
          ? { node: node || "e", signer, height: random.between(1, 3) }
          : { who, signer, number: orders + (chance(0.95) ? 1 : pick([0, 2])), wish: wish[action] };
        const command = isEvidence ? evidenceOf(request) : orderOf(request);
        requests.set(command, request);
        return command;
      },
      inspect: (machine) => {
        let sum = 0;
        for (const name of Object.keys(people)) {
          const { free, staked, withdrawn, orders } = model.accounts.get(name) ?? {
            free: 0,
            staked: 0,
            withdrawn: [],
            orders: 0,
          };
          const leaving = withdrawn.reduce((all, { amount }) => all + amount, 0);
          deepEqual(machine.query({ account: keyOf(name) }), { free, bonded: staked, leaving, orders });
          sum += free + staked + leaving;
        }
        ok(sum <= total - burned, "slashing takes money away, and nothing adds any");
        burned = total - sum;
        deepEqual(machine.query("validators"), model.elected);
      },
    }).catch(allowMissIfShort),
  );
});

test("a signature covers the recipient, the node and the amount, and evidence needs that of both votes", (t) => {
  const machine = stake(options);
  const outcomeOf = (command) => {
    const { done, refused } = machine.apply(command, { index: 1, time: 0, term: 1 });
    return done ? "done" : refused;
  };
  const signed = (wish) => signOrder(chain, people.rich.privateKey, 1, wish);
  for (const [wish, changed] of [
    [{ do: "pay", to: keyOf("a"), amount: 1 }, { to: keyOf("b") }],
    [{ do: "bond", id: "d", amount: 1 }, { id: "e" }],
    [{ do: "bond", id: "d", amount: 1 }, { amount: 2 }],
  ])
    t.is(outcomeOf({ ...signed(wish), wish: { ...wish, ...changed } }), "the signature is not the owner's");
  t.is(outcomeOf(signed({ do: "burn", amount: 1 })), "the action is unknown");

  const { evidence } = evidenceOf({ node: "a", signer: "a", height: 1 });
  const forged = (vote) => ({ ...vote, signature: signers.b.sign("something else") });
  const [one, other] = evidence.votes;
  for (const votes of [
    [forged(one), other],
    [one, forged(other)],
  ])
    t.is(outcomeOf({ evidence: { ...evidence, votes } }), "the evidence is not valid");
  t.is(outcomeOf({ evidence }), "done");
});
