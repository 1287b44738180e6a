// The settings and commands that the model test draws.
const never = Number.POSITIVE_INFINITY;

export function drawSettings(random) {
  const between = (min, max) => random.between(min, max);
  const pick = (items) => items[between(0, items.length - 1)];
  // With a large overhead, few messages fill a record of a snapshot.
  const messageBytes = pick([300, 300, 100_000]);
  // Many processes that crash often.
  const isCrashing = random.float() < 0.25;
  return {
    isCrashing,
    /** Without it, only commands that releases with version 2 know. */
    isNew: random.float() < 0.8,
    /** Whether the group may be upgraded to version 5. */
    hasManyJudges: random.float() < (isCrashing ? 0.85 : 0.5),
    names: pick([
      ["q"],
      ["q", "q", "q", "dead"],
      ["q", "q", "r", "r", "dead", "far@berlin"],
      ["q", "far@berlin", "far@oslo"],
    ]),
    rateWindowMs: pick([7, 40]),
    leaseMs: pick([12, 30, 200]),
    limits: {
      messageBytes,
      bytesMax: between(6, 20) * messageBytes + between(0, 20),
      queuesMax: between(2, 5),
      sessionsMax: isCrashing ? 6 : between(2, 4),
      consumersMax: between(1, 3),
      originsMax: between(1, 3),
      reasonLengthMax: pick([5, 100]),
      stepMax: between(2, 6),
      suspectsMax: pick([1, 2, 10]),
      idsMax: pick([4, 100]),
      pageBytes: pick([3, 1_000]),
      outcomesBytesMax: pick([51, 102, 160, 160]),
    },
    defaults: {
      attemptsMax: between(2, 5),
      backoffMs: between(0, 3),
      backoffMsMax: between(2, 9),
      holdMsMax: pick([never, never, 8]),
      ttlMs: pick([never, never, 30]),
      bytesMax: between(4, 14) * messageBytes + between(0, 10),
      deadLetters: pick(["dead", "dead", null]),
      rememberMs: pick([4, 15, 1e9]),
    },
  };
}

export function drawCommand(state, { index, time }, run) {
  const { pick, isLikely, between, oneOf, uses } = run;
  const { isNew, isCrashing, names, defaults, leaseMs } = run.settings;
  // The model does not know whether the next suspect is delivered before or after the effect of the command.
  if (state.nextDue <= time && [...state.sessions.values()].some(({ judges }) => judges !== null))
    return { type: "tick" };
  const sometimes = (name, probability, draw) => uses(name) && isLikely(probability) && { [name]: draw() };
  const several = (draw, max) => Array.from({ length: between(1, max) }, draw);
  const queue = pick(names);
  const session = (isLikely(0.97) && pick([...state.sessions.keys()])) || 1;
  const consumers = [...(state.sessions.get(session)?.consumers.keys() ?? [])];
  const messages = [...state.messages.values()];
  const at = isLikely(0.9) && { at: 1_700_000_000_000 + time + index };
  const version = isNew && isLikely(0.8) && { version: 3 };
  const delayMs = () => pick([0, between(1, 6), between(1, 30)]);
  // A large body takes the room of several small ones, so limits fall in the middle of batches.
  const size = () => (uses("large bodies") && isLikely(0.25) ? between(300, 1_500) : between(0, 3));
  const put = () => ({
    body: new Uint8Array(size()).fill(index),
    ...sometimes("key", 0.5, () => pick(["k", "l"])),
    ...sometimes("priority", 0.5, () => between(-1, 2)),
    ...sometimes("delayMs", 0.3, delayMs),
    ...sometimes("ttlMs", 0.3, () => between(1, 20)),
    ...sometimes("id", 0.5, () => `${between(1, 6)}`),
    ...(isNew && sometimes("isAside", 0.5, () => true)),
  });
  const own = {
    ...defaults,
    ...(queue === "dead" && { deadLetters: null }),
    ...(queue.includes("@") && isLikely(0.85) && { forwards: `paris ${queue}` }),
  };
  const openQueue = () => ({
    type: "open-queue",
    queue,
    settings: {
      ...sometimes("attemptsMax", 0.3, () => between(1, 4)),
      ...sometimes("holdMsMax", 0.2, () => between(3, 15)),
      ...sometimes("bytesMax", 0.2, () => between(2, 12) * run.settings.limits.messageBytes),
      ...(queue !== "dead" && sometimes("deadLetters", 0.3, () => pick(["dead", "far@berlin", null]))),
      ...sometimes("subjects", 0.7, () => several(() => pick(["a.*", "a.#", "#.b", "a.b"]), 3)),
      ...(isNew && {
        ...sometimes("concurrencyMax", 0.3, () => pick([1, 2, never])),
        ...(uses("rate") &&
          isLikely(0.6) && { rateMax: pick([1, 2, 4, never]), rateWindowMs: run.settings.rateWindowMs }),
        ...sometimes("ageingMs", 0.5, () => pick([1, 4, never])),
      }),
    },
    ...(isNew && { version: 3 }),
    defaults: own,
  });
  const supports = () => sometimes("supports", 0.5, () => between(2, 4));
  const open = () => ({
    type: "open",
    client: pick(["x", "y", "z"]),
    epoch: between(1, 3),
    leaseMs: between(leaseMs / 2, leaseMs),
    ...supports(),
  });
  const consume = () => ({
    type: "consume",
    session,
    consumer: (isLikely(0.1) && pick(consumers)) || index,
    queue,
    ...(isLikely(0.3) ? { prefetch: 1, wants: 1 } : { prefetch: between(1, 4), wants: never }),
    mayWait: isLikely(0.85),
  });
  const settle = () => {
    const held = messages.filter((message) => message.session !== 0);
    if (held.length === 0) return undefined;
    const holder = isLikely(0.95) ? pick(held).session : session;
    const ending = () => {
      const { id, attempt } =
        pick(messages.filter((one) => one.session === holder || isLikely(0.03))) ?? held[0];
      return {
        id,
        attempt: isLikely(0.95) ? attempt : attempt - 1,
        how: oneOf({
          acknowledged: () => "acknowledged",
          refused: () => "refused",
          released: [0.4, () => "released"],
        }),
        ...(isNew && sometimes("result", 0.5, () => new Uint8Array(pick([1, 2, 120])).fill(id % 100))),
        ...sometimes("retryAfterMs", 0.3, () => pick([null, 0, 4, never])),
        ...sometimes("reason", 0.5, () => pick(["no", "not now"])),
        ...sometimes("error", 0.5, () => `error ${index}`),
      };
    };
    return {
      type: "settle",
      session: holder,
      endings: several(ending, 3),
      ...(isNew && { tellsLate: true }),
      ...at,
    };
  };
  const flow = () =>
    several(put, 4).map(({ id, ...message }, i) => ({
      ...message,
      queue: isLikely(0.7) ? queue : pick(names),
      ...(i > 0 ? { parent: between(0, i - 1) } : id && { id }),
    }));
  const some = () => pick(messages) ?? { id: 1, queue, availableAt: 1 };
  const shortened = ({ id, availableAt, dueWall }) => [
    id,
    (isLikely(0.9) && availableAt) || 1,
    delayMs(),
    dueWall,
  ];
  const addition = (draw) => () => (isNew ? { version: 3, ...draw() } : undefined);
  const operation = (type, more) => () => {
    const ids = several(
      () => pick(messages.filter((one) => one.queue === queue || isLikely(0.1)))?.id ?? 1,
      3,
    );
    return { type, queue, ids, ...more, version: 2 };
  };
  const receive = () => {
    const origin = pick(["rome", "rome", "oslo", "bonn"]);
    const start = origin === "oslo" ? Number.MAX_SAFE_INTEGER - 1_000 : 0;
    const first = Math.max(1, (state.received.get(origin) ?? start) + between(-1, 3));
    const passed = ({ id: _id, isAside: _isAside, ...message }, i) => ({
      number: first + i,
      put: message,
      hops: pick([0, 14, 15]),
      ...(isLikely(0.3) && { death: { queue: "far", reason: "no", attempts: 2 } }),
    });
    return { type: "receive", queue, defaults: own, origin, messages: several(put, 5).map(passed), ...at };
  };
  const [outgoing] = state.outgoing;

  if (isNew && run.settings.hasManyJudges && !state.hasManyJudges && isLikely(0.08))
    return { type: "upgrade", version: 5 };
  if (state.hasManyJudges && state.timers.fixed.size > 0 && isLikely(0.5))
    return { type: "shorten-delays", version: 3, delays: [...state.timers.fixed.keys()].map(shortened) };
  if (!state.queues.has(queue) && isLikely(0.7)) return openQueue();
  if (state.sessions.size < 2 && isLikely(0.5)) return open();
  if (isCrashing && isLikely(0.2)) return { ...open(), client: pick([..."vwxyz"]), epoch: index };
  if (isCrashing && consumers.length === 0) return consume();
  if (consumers.length === 0 && uses("consume") && isLikely(0.4)) return consume();
  return oneOf({
    put: [8, () => ({ type: "put", queue, messages: several(put, 3), ...at, ...version })],
    settle: [16, settle],
    consume: [2, consume],
    renew: [3, () => ({ type: "renew", session, ...supports() })],
    "open-queue": [2, openQueue],
    open,
    tick: () => ({ type: "tick" }),
    close: [0.5, () => ({ type: "close", session })],
    cancel: () => ({ type: "cancel", session, consumer: pick(consumers) ?? 1 }),
    publish: () => ({
      type: "publish",
      message: { ...put(), subject: pick(["a.b", "a.c", "a", "a.x.b"]) },
      ...at,
      ...version,
    }),
    purge: [0.5, () => ({ type: "purge", queue, version: 1 })],
    "remove-queue": () => ({ type: "remove-queue", queue }),
    move: () => ({ type: "move", queue, to: pick(names), version: 1 }),
    receive: [3, receive],
    forwarded: [2, () => outgoing && { type: "forwarded", queue: outgoing.name, upTo: some().id }],
    pause: () => ({ type: "pause", queue, isPaused: isLikely(0.3), version: 2 }),
    "delete-messages": operation("delete-messages"),
    "move-messages": operation("move-messages", { to: pick(names) }),
    reschedule: operation("reschedule", { delayMs: delayMs(), ...at }),
    "put-flows": [3, addition(() => ({ type: "put-flows", flows: several(flow, 2), at: 0, ...at }))],
    "set-aside": addition(() => {
      const { id, queue } = some();
      return { type: "set-aside", queue, id, delayMs: delayMs(), at: 0, ...at };
    }),
    "shorten-delays": addition(() => ({ type: "shorten-delays", delays: several(some, 4).map(shortened) })),
    "forget-ids": addition(() => ({ type: "forget-ids", version: 4 })),
    "skip-downtime": [
      2,
      () =>
        state.hasManyJudges && at
          ? { type: "skip-downtime", version: 5, lostMs: pick([3, never]), ...at }
          : undefined,
    ],
    limit: [
      0.5,
      addition(() => ({
        type: "limit",
        version: 5,
        bytesMax: between(3, 20) * run.settings.limits.messageBytes + between(0, 100),
      })),
    ],
    upgrade: [0.2, addition(() => ({ type: "upgrade" }))],
  });
}
