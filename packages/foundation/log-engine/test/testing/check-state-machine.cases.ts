import { json } from "@coterie/state-machine";
import test from "ava";
import { checkStateMachine } from "../../src/testing/test-log.ts";

/** Remembers where in the log each key was set. */
class Stamps {
  commands = json();
  results = json();
  stamps = new Map();
  apply({ key, isDelete }, at) {
    const before = this.stamps.get(key) ?? null;
    if (isDelete) this.stamps.delete(key);
    else this.stamps.set(key, this.stamp(at));
    return before;
  }
  stamp(at) {
    return at;
  }
  snapshot() {
    return [...this.stamps].map((entry) => Buffer.from(`${JSON.stringify(entry)}\n`));
  }
  async restore(chunks) {
    this.stamps.clear();
    this.add(Buffer.concat(await Array.fromAsync(chunks)));
  }
  add(bytes) {
    for (const line of `${bytes}`.split("\n").slice(0, -1)) this.stamps.set(...JSON.parse(line));
  }
}

const check = (changes, more) =>
  checkStateMachine({
    seeds: 30,
    commands: 80,
    create: () => Object.assign(new Stamps(), changes),
    draw: (random) => ({ key: random.between(1, 4), isDelete: random.float() < 0.4 }),
    model: () => new Stamps(),
    ...more,
  });

const differs = /differs from the model/;
const bugs = {
  "a time of 32 bits": [{ stamp: (at) => ({ ...at, time: at.time >>> 0 }) }, differs],
  "an index of 32 bits": [{ stamp: (at) => ({ ...at, index: at.index >>> 0 }) }, differs],
  "a term that never changes": [
    {
      stamp(at) {
        this.term ??= at.term;
        return { ...at, term: this.term };
      },
    },
    /differs from the model|another result/,
  ],
  "a restore that keeps earlier state": [
    {
      async restore(chunks) {
        for await (const chunk of chunks) this.add(chunk);
      },
    },
    /copy/,
  ],
  "a restore that depends on the boundaries of chunks": [
    {
      restoresInPieces: true,
      async restore(chunks) {
        this.stamps.clear();
        for await (const chunk of chunks) this.add(chunk);
      },
    },
    /JSON|iterable|copy/,
  ],
  "a snapshot that reads the current state": [
    {
      *snapshot() {
        yield* Stamps.prototype.snapshot.call(this);
      },
    },
    /later commands change a snapshot/,
  ],
};

for (const [name, [changes, message]] of Object.entries(bugs))
  test(`checkStateMachine finds ${name}`, (t) => t.throwsAsync(check(changes), { message }));

test("checkStateMachine finds a count that restore does not rebuild", async (t) => {
  const counting = {
    stamp(at) {
      this.count = (this.count ?? 0) + 1;
      return at;
    },
  };
  await t.throwsAsync(check(counting, { observe: ({ count }) => count }), { message: /shows another state/ });
});

test("checkStateMachine reports the settings and the shortest sequence", async (t) => {
  const { message } = await t.throwsAsync(
    check(
      {},
      {
        settings: () => ({ keysMax: 2 }),
        inspect(machine, _command, _result, { settings }) {
          if (machine.stamps.size > settings.keysMax) throw new Error("too many");
        },
      },
    ),
  );
  t.regex(message, /too many\n\nwith the settings { keysMax: 2 }\nafter these commands:(\n.*){3}$/);
});

test("checkStateMachine names the situations that no sequence reached", async (t) => {
  let before = null;
  const inspect = (machine, _command, _result, run, { at }) => {
    run.reach("empty", machine.stamps.size === 0);
    run.reach("idle", before?.run === run && at.time > before.time + 10_000);
    run.reach("five keys", machine.stamps.size === 5);
    before = { run, time: at.time };
  };
  await t.throwsAsync(check({}, { situations: ["empty", "five keys", "idle"], inspect }), {
    message: /reached these situations: five keys\./,
  });
  await t.throwsAsync(check({}, { situations: ["empty"], inspect }), { message: /add "idle" to the list/ });
});

test("each sequence of checkStateMachine has its own subset of the commands", async (t) => {
  const used = new Map();
  const draw = (_random, _machine, _at, run) => {
    const key = run.oneOf({ a: () => "a", b: [3, () => "b"], c: () => "c", none: () => undefined });
    used.set(run, (used.get(run) ?? new Set()).add(key));
    return { key };
  };
  await check({ restoresInPieces: true }, { draw, seeds: 60, commands: 30 });
  t.deepEqual([...new Set([...used.values()].map((keys) => keys.size))].sort(), [1, 2, 3]);
});

test.serial("FC_SEED selects the sequences of checkStateMachine", async (t) => {
  const before = process.env.FC_SEED ?? "1";
  t.teardown(() => Object.assign(process.env, { FC_SEED: before }));
  const drawnWith = async (seed) => {
    process.env.FC_SEED = seed;
    const drawn = [];
    await check({}, { seeds: 3, commands: 1, settings: (random) => drawn.push(random.float()) });
    return drawn;
  };
  t.deepEqual(await drawnWith("5"), await drawnWith("5"));
  t.is(new Set([...(await drawnWith("5")), ...(await drawnWith("6"))]).size, 6);
  await t.throwsAsync(drawnWith("five"), { name: "OptionError" });
});
