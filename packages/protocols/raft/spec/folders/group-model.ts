import { destroy } from "./destroying.ts";
import { adoptAll, recover, replace } from "./faults.ts";
import { begin, isAbandoned, nextRound } from "./founding.ts";
import { Group, Kind, type Message, type Node, Role } from "./group.ts";
import {
  append,
  borrow,
  campaign,
  changesOf,
  mayBorrow,
  mayCampaign,
  passCharter,
  renewalOf,
} from "./leading.ts";
import { type Change, empty, nameOf, show } from "./logs.ts";
import { exchange, kindOf, receive, requestOf } from "./messages.ts";
import { checkProgress } from "./progress.ts";
import type { Scene } from "./scene.ts";
import type { Model, Offer } from "./search.ts";
import { mayStandIn, standIn } from "./stand-in.ts";
import { offerStarts } from "./starts.ts";

// The steps that a group can take.

export function groupModel(scene: Scene): Model {
  const g = new Group(scene);
  const checked = new Set<string>();
  return {
    state: g.state,
    starts: (offer) => offerStarts(g, offer),
    steps(offer) {
      for (const node of g.nodes) {
        offerFounding(g, node, offer);
        offerElection(g, node, offer);
        if (node.role === Role.leader) offerLeading(g, node, offer);
        offerMessages(g, node, offer);
        if (g.run.faults < scene.faults) offerFaults(g, node, offer);
        if (mayStandIn(g, node)) offer(`the peers of ${node.name} let it stand in`, () => standIn(g, node));
        if (node.id < scene.destroys && !(g.run.destroys & (1 << node.id)))
          offer(`${node.name} destroys the group`, () => destroy(g, node));
        if (g.run.recoveries < scene.recoveries) offerRecoveries(g, node, offer);
      }
      if (g.run.adoptions < scene.adoptions) offer("all folders are adopted", () => adoptAll(g));
      if (g.held.kind) offerDelayed(g, offer);
    },
    check() {
      if (scene.progress || scene.wayOut) checkProgress(g, checked);
    },
  };
}

function offerFounding(g: Group, node: Node, offer: Offer): void {
  if (isAbandoned(g, node))
    offer(`${node.name} drops a charter whose folders are gone`, () => g.dropCharter(node));
  const round = node.role < Role.calling ? nextRound(g, node) : undefined;
  if (round === undefined || g.nodes.filter(({ role }) => role >= Role.calling).length >= g.scene.rounds)
    return;
  offer(`${node.name} begins ${round === Role.calling ? "a roll call" : "to collect promises"}`, () =>
    begin(g, node, round),
  );
}

function offerElection(g: Group, node: Node, offer: Offer): void {
  const { name, term } = node;
  // An adoption or a recovery goes on at a multiple of 100.
  const isWithinBounds = term < 100 ? term < g.run.termMax : term % 100 < g.scene.terms;
  if (isWithinBounds && mayCampaign(g, node))
    offer(`${name} campaigns in term ${term + 1}`, () => campaign(g, node, term + 1));
  if (!g.scene.paxos) return;
  for (const lender of g.nodes)
    if (mayBorrow(g, node, lender))
      offer(`${name} borrows the log of ${lender.name}`, () => borrow(g, node, lender));
}

function offerLeading(g: Group, node: Node, offer: Offer): void {
  const { run, scene } = g;
  const { name } = node;
  const describe = ({ marks, old }: Change): string =>
    old ? `${show(old)} with ${show(marks!)}` : show(marks!);
  for (const to of g.nodes)
    if (!to.log) offer(`${name} sends ${to.name} a heartbeat`, () => passCharter(g, node, to));
  const renewal = renewalOf(g, node);
  if (renewal) offer(`${name} appends ${describe(renewal)}`, () => append(g, node, renewal));
  if (run.writes < scene.writes)
    offer(`${name} appends a write`, () => {
      run.writes++;
      append(g, node);
    });
  for (const change of run.changes < scene.changes ? changesOf(g, node) : [])
    offer(`${name} changes the voters to ${describe(change)}`, () => {
      run.changes++;
      // The leader may list a folder that it has heard, and that is lost by now.
      const isLost = ({ id, folder }: Node): boolean =>
        Boolean(change.marks![id]) && !g.counts(change.marks![id], folder);
      if (run.isMending || (scene.progress && run.faults && g.nodes.some(isLost))) run.mayWait = 1;
      append(g, node, change);
    });
}

function offerMessages(g: Group, node: Node, offer: Offer): void {
  const hold = (message: Message | undefined): boolean => {
    g.run.delays++;
    Object.assign(g.held, message);
    return message !== undefined;
  };
  for (const to of g.nodes) {
    const message = requestOf(g, node, to);
    if (!message) continue;
    const text = `${node.name} sends ${to.name} its ${kindOf(message)}`;
    offer(text, () => exchange(g, message));
    if (message.kind !== Kind.call) offer(`${text}; the answer is lost`, () => receive(g, message));
    if (g.run.delays >= g.scene.delays || g.held.kind) continue;
    offer(`${text}, delayed`, () => hold(message));
    offer(`${text}; the answer is delayed`, () => hold(receive(g, message)));
  }
}

function offerDelayed(g: Group, offer: Offer): void {
  const { kind, from, to, term, folder, log, extra, toFolder } = g.held;
  offer(`${nameOf(to)} gets the delayed ${kindOf(g.held)} of ${nameOf(from)}`, () => {
    g.dropHeld();
    exchange(g, { kind, from, to, term, folder, log, extra, toFolder });
  });
}

function offerFaults(g: Group, node: Node, offer: Offer): void {
  offer(`${node.name} is emptied`, () => replace(g, node, empty, 0));
  if (!g.scene.restores) return;
  for (const id of [node.log, node.past, node.older])
    for (let log = g.logs.at(id); log.length > 1; log = log.before!)
      for (const term of new Set([log.term, Math.max(log.term, node.term)]))
        offer(`${node.name} is restored to ${log.length - 1} entries, term ${term}`, () =>
          replace(g, node, log, term),
        );
}

function offerRecoveries(g: Group, node: Node, offer: Offer): void {
  if (!node.log || node.isWitness) return;
  const pairs = g.nodes.filter((other) => other !== node).map((other) => [node, other]);
  for (const voters of [[node], ...pairs, g.nodes])
    offer(`${node.name} is recovered with the voters ${voters.map(({ name }) => name)}`, () =>
      recover(g, node, voters),
    );
}
