// Guides a walk, because few elections and changes of members would complete in single random steps. In an *episode*, a node gets
// an input, and the connected nodes exchange the messages that follow. The other messages are late. In each round of episodes,
// some nodes are cut off, the others go on, and the former return.

export function* episodes(walk, draws, nodes, kinds) {
  const [cutChance, interruptChance] = [draws.pick([0, 0, 0.1, 0.3]), draws.pick([0.3, 0.9])];
  let [connected, late, seen] = [nodes, [], 0];
  const isConnected = ({ from, to }) => connected.includes(from) && connected.includes(to);
  const idsOf = (holds) => walk.views().reduce((ids, view) => (holds(view) ? ids + view.id : ids), "");
  const apart = () => idsOf(({ id }) => !connected.includes(id));
  const voting = (ids) => idsOf(({ id, voters }) => ids.includes(id) && voters.includes(id));
  const without = (ids) => ids.replace(draws.pick(ids), "");
  const leader = () =>
    walk
      .views()
      .filter(({ id, role }) => role === "leader" && connected.includes(id))
      .sort((a, b) => b.term - a.term)[0];

  /** Delivers these messages and their consequences. A cut lets only some messages of one wave arrive, and none after it. */
  function* exchange(queue = [], isCut = draws.chance(cutChance)) {
    const stalled = kinds.includes("stall") && draws.chance(0.15) ? draws.pick(nodes) : undefined;
    for (let waves = isCut ? draws.pick([1, 2, 3, 3, 3, 4, 5, 6]) : 20; ; waves--) {
      for (const message of walk.sent.slice(seen)) (isConnected(message) ? queue : late).push(message);
      seen = walk.sent.length;
      if (waves === 0 || queue.length === 0) break;
      while (queue.length > 0) {
        const [message] = queue.splice(draws.chance(0.2) ? draws.float() * queue.length : 0, 1);
        if (waves === 1 && draws.chance(0.6)) late.push(message);
        else yield message.to === stalled ? message.stalling : message;
      }
    }
    late.push(...queue);
    if (stalled && kinds.includes("crash") && draws.chance(0.4)) yield* walk.actions(stalled, /^restart/);
  }

  function* play(ids, pattern, isCut = undefined) {
    const action = draws.pick([...(ids ?? "")].flatMap((id) => walk.actions(id, new RegExp(`^${pattern}`))));
    if (action === undefined) return;
    yield action;
    yield* exchange([], isCut);
  }

  const lead = (pattern) => play(leader()?.id, pattern);

  const addVoter = () => lead(`assign [${connected}] (voter$|witness)`);

  /** A node is removed, gets an emptied folder, and may be added again. */
  function* replace(id = draws.pick(nodes)) {
    const kind = draws.pick(["joiner", "(joiner|founder)", "founder", "witness"]);
    if (draws.chance(0.7)) yield* addVoter();
    yield* lead(`assign ${id} ${kind === "witness" || draws.chance(0.6) ? "none" : "learner"}`);
    if (draws.chance(0.7) && !connected.includes(id)) connected += id;
    yield* play(id, `empty ${kind}`);
    if (draws.chance(0.3)) yield* deliverCopies(id);
    if (kinds.includes("compact") && draws.chance(0.5)) yield* lead("compact");
    if (draws.chance(kind === "founder" ? 0.3 : 0.8)) {
      yield* lead(`assign ${id} (learner|voter$|witness)`);
      if (draws.chance(0.5)) yield* lead("timeout");
      if (draws.chance(0.7)) yield* lead(`assign ${id} voter`);
    }
    if (draws.chance(0.85)) yield* play(id, "endPatience");
  }

  /** The request to take over arrives after the group has gone on without the successor. */
  function* handOverLate() {
    const id = draws.pick(voting(connected).replace(leader()?.id, ""));
    if (id === undefined) return;
    connected = connected.replace(id, "");
    yield* lead(`handOver ${id}`);
    // Either the leader steps down, or it gives the transfer up after an election timeout.
    const delay = draws.pick(["pause", "timeout"]);
    for (let count = 0; count < 3; count++) yield* lead(delay);
    if (leader() === undefined) yield* play(voting(connected), "campaign");
    if (draws.chance(0.7)) yield* lead("propose");
    connected += id;
    yield* exchange(
      late.filter(({ to, message }) => to === id && message.body?.$case === "timeoutNow").slice(-1),
    );
  }

  function* deliverLate(id = draws.pick(connected)) {
    const share = draws.pick([0.3, 1]);
    const ends = draws.pick([["from"], ["to"], ["from", "to"]]);
    const isDue = (one) => isConnected(one) && ends.some((end) => one[end] === id) && draws.chance(share);
    const due = late.filter(isDue).slice(-12);
    late = late.filter((one) => !due.includes(one));
    yield* exchange(due);
  }

  /** Delivers one message of each kind again, to this node or from it. */
  function* deliverCopies(id = draws.pick(connected)) {
    const end = draws.pick(["from", "to", "to"]);
    const own = walk.sent.filter((one) => one[end] === id && isConnected(one));
    const byKind = Map.groupBy(own, ({ message }) => message.body?.$case);
    yield* exchange([...byKind.values()].map((some) => draws.pick(some.slice(-3))));
  }

  const inputs = kinds.filter((kind) => !/stall|endTransfer|leaveJoint/.test(kind));
  const choices = [
    ...inputs.map((kind) => ({
      run: () => play(draws.chance(0.8) ? voting(connected) : connected, kind === "crash" ? "restart" : kind),
      weight: 1,
    })),
    { run: () => lead("timeout"), weight: 1 },
    { run: () => lead("propose"), weight: 2 },
    { run: () => lead("compact"), weight: kinds.includes("compact") ? 2 : 0 },
    { run: replace, weight: kinds.includes("empty") ? 2 : 0 },
    { run: handOverLate, weight: kinds.includes("handOver") ? 2 : 0 },
    { run: deliverLate, weight: 2 },
    { run: deliverCopies, weight: 1 },
    // Each `undefined` is a single random step.
    { run: () => Array(draws.pick([5, 20, 60])), weight: 1 },
  ].map(({ run, weight }) => ({ run, weight: weight * draws.pick([0.3, 1, 3]) }));

  function* goOn(count) {
    for (let left = count; left > 0; left--) {
      for (let tries = 0; tries < 4 && draws.chance(0.8); tries++) yield* play(connected, "finish");
      if (draws.chance(0.5)) yield* lead("(endTransfer|leaveJoint)");
      if (leader() === undefined) yield* play(voting(connected), "(campaign|endPatience)");
      // Otherwise most groups would shrink to a single voter.
      if (kinds.includes("assign") && leader()?.voters.length < 3 && draws.chance(0.5)) yield* addVoter();
      yield* draws.weighted(choices).run();
    }
  }

  if (draws.chance(0.15)) connected = without(nodes);
  yield* exchange();
  if (draws.chance(0.8)) yield* play(voting(connected), "(campaign|endPatience)");
  for (;;) {
    yield* goOn(draws.pick([0, 0, 1, 2]));
    const [{ id: former, term } = {}, lateCount] = [leader(), late.length];
    const actor = draws.pick(voting(connected).replace(former, "")) ?? former;
    if (draws.chance(interruptChance))
      yield* play(actor, draws.pick(["campaign", "campaign", "propose", "read"]), true);
    const interrupted = late.splice(lateCount);
    // The nodes that an interrupted election has reached would depose the leader.
    const inTerm = idsOf((view) => view.term <= term);
    const isInterrupted = inTerm !== nodes && inTerm.length > 1 && draws.chance(0.85);
    connected = isInterrupted
      ? inTerm
      : draws.pick([without(nodes), without(nodes), without(without(nodes))]);
    const returning = apart();
    yield* goOn(draws.pick([0, 0, 1, 2]));
    if (draws.chance(0.6)) yield* lead("propose");
    if (kinds.includes("empty") && draws.chance(0.75))
      yield* replace(
        draws.pick((isInterrupted && returning.replace(actor, "")) || voting(connected) || nodes),
      );
    yield* goOn(draws.pick([0, 0, 0, 2]));
    connected =
      returning + draws.pick([connected, connected, without(connected), connected.replace(leader()?.id, "")]);
    if (draws.chance(0.8)) yield* exchange(interrupted.splice(0).filter(isConnected));
    late.push(...interrupted);
    for (const id of returning) if (draws.chance(0.3)) yield* deliverLate(id);
    if (draws.chance(0.8)) yield* play(returning, "campaign");
    yield* goOn(draws.pick([0, 0, 1, 2]));
    connected = nodes;
    if (draws.chance(0.7)) yield* lead("timeout");
    // A round may find nothing to do.
    yield undefined;
  }
}
