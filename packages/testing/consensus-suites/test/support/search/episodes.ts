// Guides a walk, because few elections and changes of members would complete in single random steps. In an *episode*, a node gets
// an input, and the connected nodes exchange the messages that follow. The other messages are late. In each round of episodes,
// some nodes are cut off, the others go on, and the former return.

export function* episodes(walk, draws, { nodes, records }, kinds) {
  const [cutChance, interruptChance] = [draws.pick([0, 0, 0.1, 0.3]), draws.pick([0.3, 0.9])];
  let [connected, late, seen] = [nodes, [], 0];
  const has = (kind) => kinds.includes(kind);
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
  function* exchange(queue = [], isCut = draws.chance(cutChance), { stalls, isLate } = {}) {
    const stalled = has("stall") && draws.chance(0.15) ? draws.pick(nodes) : undefined;
    for (let waves = isCut ? draws.pick([1, 2, 3, 3, 3, 4, 5, 6]) : 20; ; waves--) {
      for (const message of walk.sent.slice(seen)) (isConnected(message) ? queue : late).push(message);
      seen = walk.sent.length;
      if (waves === 0 || queue.length === 0) break;
      while (queue.length > 0) {
        const [message] = queue.splice(draws.chance(0.2) ? draws.float() * queue.length : 0, 1);
        if (isLate?.(message) || (waves === 1 && draws.chance(0.6))) late.push(message);
        else yield message.to === stalled || stalls?.(message) ? message.stalling : message;
      }
    }
    late.push(...queue);
    if (stalled && has("crash") && draws.chance(0.4)) yield* walk.actions(stalled, /^restart/);
  }

  function* play(ids, pattern, isCut = undefined) {
    const action = draws.pick([...(ids ?? "")].flatMap((id) => walk.actions(id, new RegExp(`^${pattern}`))));
    if (action === undefined) return;
    yield action;
    yield* exchange([], isCut);
  }

  const lead = (pattern) => play(leader()?.id, pattern);

  function* addVoter() {
    if (draws.chance(0.7)) yield* lead("probe");
    yield* lead(`assign [${connected}] (voter$|witness)`);
  }

  function* promoteSeveral() {
    for (let count = 0; count < 3 && leader()?.learners.length < 2; count++)
      yield* lead(`assign [${draws.chance(0.7) ? connected.replace(leader().id, "") : nodes}] learner`);
    yield* lead("promoteAll");
  }

  /** A node gets another folder. An emptied one is mostly started as before. */
  function* lose(id, isCut = undefined) {
    const { isFounder, isWitness, isHasty } = walk.views().find((view) => view.id === id).start;
    const asBefore = isFounder ? (isHasty ? "(hasty|joiner)" : "founder") : isWitness ? "witness" : "joiner";
    const role = draws.pick([asBefore, asBefore, asBefore, asBefore, "(founder|joiner|hasty|witness)"]);
    const ways = [...(has("empty") ? [`empty ${role}`] : []), ...(has("restore") ? ["restore"] : [])];
    if (ways.length > 0) yield* play(id, draws.pick(ways), isCut);
  }

  /** A voter loses its folder, and the leader may give the vote back. */
  function* renew(id = draws.pick(voting(connected) || nodes)) {
    yield* lose(id);
    if (draws.chance(0.3)) yield* deliverCopies(id);
    if (has("compact") && draws.chance(0.3)) yield* lead("compact");
    for (let count = draws.pick([0, 1, 2, 3, 3]); count > 0; count--) {
      yield* lead("timeout");
      yield* lead("endTransfer");
    }
  }

  /** A node is removed, gets an emptied folder, and may be added again. */
  function* replace(id = draws.pick(nodes)) {
    const role = draws.pick(["joiner", "(joiner|founder)", "founder", "witness"]);
    if (draws.chance(0.7)) yield* addVoter();
    yield* lead(`assign ${id} ${role === "witness" || draws.chance(0.6) ? "none" : "learner"}`);
    if (draws.chance(0.7) && !connected.includes(id)) connected += id;
    yield* role !== "witness" && draws.chance(0.3) ? lose(id) : play(id, `empty ${role}`);
    if (draws.chance(0.3)) yield* deliverCopies(id);
    if (has("compact") && draws.chance(0.5)) yield* lead("compact");
    if (draws.chance(role === "founder" ? 0.3 : 0.8)) {
      yield* lead(`assign ${id} (learner|voter$|witness)`);
      if (draws.chance(0.5)) yield* lead("timeout");
      if (draws.chance(0.7)) yield* lead(`assign ${id} voter`);
    }
  }

  /** Lets the nodes without a leader call the roll, ask their peers and campaign. */
  function* begin(faultChance = draws.pick([0, 0, 0.1, 0.3])) {
    for (let count = draws.pick([3, 8, 14, 14]); count > 0 && leader() === undefined; count--) {
      const calling = idsOf(({ id, callsRoll }) => callsRoll && connected.includes(id));
      if (calling !== "" && draws.chance(0.7)) yield* play(calling, "timeout");
      else yield* play(voting(connected), "campaign");
      for (const id of connected) {
        for (const peer of connected) yield* play(id, `askPeer ${peer}`);
        if (draws.chance(0.9)) yield* play(id, "peersAgree");
        if (draws.chance(0.7)) yield* play(id, "finish");
      }
      if (!draws.chance(faultChance)) continue;
      const id = draws.pick(nodes);
      yield* draws.pick([lose(id), lose(id), play(id, "restart"), deliverLate(), deliverCopies()]);
      if (draws.chance(0.3)) connected = draws.pick([nodes, without(nodes)]);
    }
  }

  /** Founders are elected one after the other, and their first entries reach few nodes. */
  function* foundTwice() {
    for (let count = 0; count < 3; count++) {
      const id = draws.pick(idsOf(({ role, callsRoll }) => role !== "leader" && callsRoll));
      if (id === undefined) return;
      yield* walk.actions(id, /^campaign/);
      const reached = draws.chance(0.5) ? draws.pick(nodes) : "";
      const isLate = ({ to, message }) =>
        /append|heartbeat|rollCall/.test(message.body?.$case) && to !== reached;
      yield* exchange([], false, { isLate });
    }
  }

  /** Most or all nodes get other folders at once. The operator may adopt them. */
  function* loseMany() {
    const isAdopted = has("adopt") && draws.chance(0.8);
    const [lossChance, spared] = [draws.pick([0.3, 0.7, 1]), draws.chance(0.4) ? draws.pick(nodes) : ""];
    const before = draws.chance(0.6) ? nodes : connected;
    connected = "";
    for (const id of nodes.replace(spared, "")) {
      if (!isAdopted || draws.chance(lossChance)) yield* lose(id);
      if (isAdopted) yield* play(id, "adopt");
    }
    connected = draws.chance(0.5) ? before.replace(spared, "") : before;
    yield* begin();
  }

  /** All nodes stop. One may start much later. */
  function* upgrade() {
    const absent = draws.chance(0.4) ? draws.pick(nodes) : "";
    for (const id of nodes.replace(absent, ""))
      yield* play(id, `upgrade ${draws.chance(0.15) ? "unconfirmed" : "confirmed"}`, true);
  }

  /** A leader that was cut off has a longer log than the snapshot that replaces it, and crashes before it notes that. */
  function* outrun(id = leader()?.id) {
    if (id === undefined) return;
    const before = connected;
    connected = "";
    for (let count = draws.pick([2, 4]); count > 0; count--) yield* play(id, "propose");
    connected = before.replace(id, "");
    yield* play(voting(connected), "campaign");
    yield* lead("compact");
    connected = before;
    const timeout = walk.actions(leader()?.id ?? id, /^timeout/);
    yield* timeout;
    yield* exchange([], false, { stalls: ({ to, message }) => to === id && message.snapshot });
    if (draws.chance(0.7)) yield* walk.actions(id, /^restart/);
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

  const inputs = kinds.filter(
    (kind) => !/stall|endTransfer|leaveJoint|empty|restore|adopt|upgrade/.test(kind),
  );
  const choices = [
    ...inputs.map((kind) => ({
      run: () => play(draws.chance(0.8) ? voting(connected) : connected, kind === "crash" ? "restart" : kind),
      weight: 1,
    })),
    { run: () => lead("timeout"), weight: 1 },
    { run: () => lead("propose"), weight: 2 },
    { run: () => lead("compact"), weight: has("compact") ? 2 : 0 },
    { run: replace, weight: has("empty") && has("assign") ? 2 : 0 },
    { run: renew, weight: has("empty") || has("restore") ? 2 : 0 },
    { run: loseMany, weight: has("adopt") ? 0.7 : has("empty") || has("restore") ? 0.2 : 0 },
    { run: promoteSeveral, weight: has("promoteAll") ? 1 : 0 },
    { run: outrun, weight: has("compact") && has("crash") && has("stall") ? 1 : 0 },
    { run: upgrade, weight: walk.views()[0].isOld ? 3 : 0 },
    { run: handOverLate, weight: has("handOver") ? 2 : 0 },
    { run: deliverLate, weight: 2 },
    { run: deliverCopies, weight: 1 },
    // Each `undefined` is a single random step.
    { run: () => Array(draws.pick([5, 20, 60])), weight: 1 },
  ].map(({ run, weight }) => ({ run, weight: weight * draws.pick([0.3, 1, 3]) }));

  function* goOn(count) {
    for (let left = count; left > 0; left--) {
      for (let tries = 0; tries < 4 && draws.chance(0.8); tries++) yield* play(connected, "finish");
      if (draws.chance(0.5)) yield* lead("(endTransfer|leaveJoint)");
      if (leader() === undefined) yield* play(voting(connected), "campaign");
      if (leader() === undefined && connected === nodes && draws.chance(0.5))
        yield* has("adopt") && draws.chance(0.3) ? loseMany() : begin();
      // Otherwise most groups would shrink to a single voter.
      if (has("assign") && leader()?.voters.length < 3 && draws.chance(0.5)) yield* addVoter();
      yield* draws.weighted(choices).run();
    }
  }

  if (draws.chance(0.15)) connected = without(nodes);
  if (records !== undefined && draws.chance(0.6)) yield* foundTwice();
  yield* exchange();
  if (draws.chance(0.9)) yield* begin();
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
    const lost = draws.pick((isInterrupted && returning.replace(actor, "")) || voting(connected) || nodes);
    if (draws.chance(0.6))
      yield* has("empty") && has("assign") && draws.chance(0.4) ? replace(lost) : renew(lost);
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
    if (draws.chance(0.5)) yield* upgrade();
    yield* begin();
    // A round may find nothing to do.
    yield undefined;
  }
}
