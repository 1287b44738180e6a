import { isHalfDestroyed } from "./destroying.ts";
import { adoptAll } from "./faults.ts";
import { begin, isAbandoned, nextRound } from "./founding.ts";
import { type Group, type Node, Role } from "./group.ts";
import { append, borrow, campaign, mayBorrow, mayCampaign, renewalOf } from "./leading.ts";
import { empty, markOf } from "./logs.ts";
import { exchange, requestOf } from "./messages.ts";
import { Violation } from "./search.ts";
import { mayStandIn, standIn } from "./stand-in.ts";

/** Restarts all nodes, and demands that the group settles. `checked` has the states that need no second check. */
export function checkProgress(g: Group, checked: Set<string>): void {
  const { run, scene, nodes } = g;
  for (const node of nodes) {
    g.become(node, Role.follower);
    node.vote = node.past = node.older = 0;
  }
  g.dropHeld();
  const key = String.fromCharCode(...g.state);
  if (checked.has(key)) return;
  checked.add(key);
  const state = g.state.slice();
  const demand = (down: Node | undefined, when: string): void => {
    const failure = settle(g, down);
    if (failure) throw new Violation(`${failure}${when}`);
    g.state.set(state);
  };
  if (scene.progress && !run.mayWait && !isHalfDestroyed(g)) {
    demand(undefined, "");
    if (canSpareOne(g)) for (const node of nodes) demand(node, ` without ${node.name}`);
  }
  if (scene.wayOut && adoptAll(g) && !run.mayWait) demand(undefined, " after an adoption");
}

/** Whether the group has all its votes, and has begun or needs no roll call. */
function canSpareOne({ run, scene, founders, acknowledged }: Group): boolean {
  if (run.isMending || run.changes || run.adoptions || run.recoveries || run.destroys) return false;
  if (scene.voters < 3 || scene.witness || scene.commitQuorum) return false;
  return acknowledged !== empty || founders.every(({ isOpen, isPromised }) => isOpen && !isPromised);
}

/** Gives each node its turns, without faults. A leader must commit, and each voter must have its log and be listed. */
function settle(g: Group, down: Node | undefined): string | undefined {
  const up = g.nodes.filter((node) => node !== down);
  let failure = "no progress";
  const talk = (node: Node): void => {
    for (const to of up) {
      const message = requestOf(g, node, to);
      if (message) exchange(g, message);
    }
  };
  for (const node of [...up, ...up, ...up]) {
    if (mayStandIn(g, node)) standIn(g, node);
    if (isAbandoned(g, node)) g.dropCharter(node);
    const role = nextRound(g, node);
    if (role !== undefined) begin(g, node, role);
    for (let round = 0; round < 3 && node.role >= Role.calling; round++) talk(node);
    if (!mayCampaign(g, node)) continue;
    campaign(g, node, 1 + Math.max(...g.nodes.map(({ term }) => term)));
    talk(node);
    for (const lender of up) if (mayBorrow(g, node, lender)) borrow(g, node, lender);
    for (let round = 0; round < 12 && node.role === Role.leader; round++) {
      talk(node);
      const [log, renewal] = [g.logOf(node), renewalOf(g, node)];
      const isIn = ({ id, folder, log: held }: Node): boolean =>
        !log.marks[id] || (log.marks[id] === markOf(folder) && held === log.id);
      if (renewal) append(g, node, renewal);
      else if (node.commit === log.length && up.every(isIn)) return;
      else if (node.commit === log.length) failure = "a voter stays out";
    }
  }
  return failure;
}
