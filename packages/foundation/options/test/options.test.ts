import test from "ava";
import { chooseOptions, nearest, OptionError, type OptionTable, refuseUnknown } from "../src/index.ts";
import "./settings.cases.ts";

interface Settings {
  readonly nodes: readonly string[];
  readonly intervalMs?: number;
  readonly peersMax?: number;
  readonly mode?: "push" | "pull";
  readonly durable?: boolean;
  readonly name?: string;
}

const table: OptionTable<Settings> = {
  nodes: { is: [(nodes) => Array.isArray(nodes), "be a list of nodes"] },
  intervalMs: { default: 200 },
  peersMax: { default: 8, min: 1, max: 100, whole: true },
  mode: { default: "push", oneOf: ["push", "pull"] },
  durable: { default: true },
  name: { default: "it", is: [(name) => /^[a-z]+$/.test(String(name)), "have letters alone"] },
};

const choose = (given: object, call = "start") => chooseOptions(call, given as Settings, table);

/** Each run of a test needs names of its own, because each warning is emitted only once. */
let runs = 0;

test("omitted options, and those that are undefined, have their defaults", (t) => {
  const nodes = ["a"];
  const usual = { nodes, intervalMs: 200, peersMax: 8, mode: "push", durable: true, name: "it" };
  t.deepEqual(choose({ nodes, intervalMs: undefined }), usual as never);
  t.deepEqual(choose({ nodes, peersMax: 1, mode: "pull" }), { ...usual, peersMax: 1, mode: "pull" } as never);
});

const invalid: readonly [object, string][] = [
  [{}, "nodes must be given, not undefined."],
  [{ nodes: "a" }, 'nodes must be a list of nodes, not "a".'],
  [{ intervalMs: 0 }, "intervalMs must be a number above 0, not 0."],
  [{ intervalMs: Number.NaN }, "intervalMs must be a number above 0, not NaN."],
  [{ intervalMs: Number.POSITIVE_INFINITY }, "intervalMs must be a number above 0, not Infinity."],
  [{ intervalMs: "5" }, 'intervalMs must be a number above 0, not "5".'],
  [{ peersMax: 1.5 }, "peersMax must be a whole number from 1 to 100, not 1.5."],
  [{ peersMax: 101 }, "peersMax must be a whole number from 1 to 100, not 101."],
  [{ mode: "both" }, 'mode must be push or pull, not "both".'],
  [{ durable: 1 }, "durable must be a boolean, not 1."],
  [{ name: "A" }, 'name must have letters alone, not "A".'],
];

test("an invalid option throws, with what is allowed", (t) => {
  for (const [given, message] of invalid) {
    const nodes = Object.keys(given).length === 0 ? {} : { nodes: ["a"] };
    t.throws(() => choose({ ...nodes, ...given }), {
      instanceOf: OptionError,
      code: "COTERIE_OPTION",
      message,
    });
  }
  t.throws(() => choose({ nodes: [], name: [] } as never), { message: /not an empty list\.$/ });
  t.throws(() => choose({ nodes: Object.create(null) }), {
    message: "nodes must be a list of nodes, not this object.",
  });
  t.throws(() => chooseOptions("start", null as never, table), { instanceOf: OptionError });
  class Own extends OptionError {
    override readonly code = "OWN";
  }
  t.throws(() => chooseOptions("start", {} as never, table, Own), { instanceOf: Own, code: "OWN" });
});

test("a mistyped option is refused each time, with the right name", (t) => {
  for (let i = 0; i < 2; i++)
    t.throws(() => choose({ nodes: ["a"], interval: 5 }, "start"), {
      name: "OptionError",
      message: 'start has no option "interval". Did you mean intervalMs?',
    });
  t.throws(() => refuseUnknown("open", { zzz: 1 }, ["folder", "size"], RangeError), {
    instanceOf: RangeError,
    message: 'open has no option "zzz". The options are folder, size.',
  });
  t.throws(() => refuseUnknown("open", AbortSignal.abort(), ["signal"]), { message: /takes \{ signal \}/ });
  t.notThrows(() => choose({ nodes: ["a"], left: undefined }));
  t.notThrows(() => refuseUnknown("open", undefined, ["folder"]));
});

test("nearest returns the name that was meant, or none", (t) => {
  t.is(
    nearest("electionTimeout", ["heartbeatIntervalMs", "electionTimeoutMs", "timeoutMs"]),
    "electionTimeoutMs",
  );
  t.is(nearest("seed", ["preset", "seeds", "settings"]), "seeds");
  t.is(nearest("replicaId", ["replica", "history", "partsMax"]), "replica");
  t.is(nearest("vnodes", ["hash", "seed", "virtualNodes", "arcs"]), "virtualNodes");
  t.is(nearest("outboxBytes", ["listen", "outboxBytesMax", "outboxRecordsMax"]), "outboxBytesMax");
  t.is(nearest("colour", ["seeds", "preset"]), undefined);
});

test("the bounds of a number are allowed, unless it must be above them", (t) => {
  const rules: [rule: object, valid: unknown[], invalid: unknown[], must: string][] = [
    [{ default: 5, min: 2, max: 9 }, [2, 2.5, 9], [1.99, 9.01, "5", null], "a number from 2 to 9"],
    [{ default: 5, above: 2 }, [2.01, 1e300], [2, -3], "a number above 2"],
    [{ default: 5, min: 0 }, [0], [-0.1], "a number of at least 0"],
    [{ default: 5, max: 1e6 }, [0.1, 1e6], [0, 1e6 + 1], "a number above 0 and at most 1,000,000"],
    [{ default: Infinity, min: 1 }, [Infinity, 1], [-Infinity, 0, Number.NaN], "a number of at least 1"],
    [{ default: 1, max: Infinity }, [Infinity], [-Infinity, 0], "a number above 0"],
    [{ default: 1, min: 0, whole: true }, [0, 2 ** 53 - 1], [0.5, 2 ** 53], "a whole number of at least 0"],
  ];
  for (const [rule, valid, invalid, must] of rules) {
    const check = (size: unknown): unknown =>
      chooseOptions("open", { size }, { size: rule } as OptionTable<{ size: unknown }>).size;
    for (const value of valid) t.is(check(value), value, `${must}: ${value}`);
    for (const value of invalid)
      t.throws(
        () => check(value),
        { message: new RegExp(`^size must be ${must}, not `) },
        `${must}: ${value}`,
      );
  }
});

test("an option has the type of its default, or one of the listed values", (t) => {
  const check = (rule: object, it: unknown) =>
    chooseOptions("open", { it }, { it: rule } as OptionTable<{ it: unknown }>).it;
  t.deepEqual(check({ default: {} }, { a: 1 }), { a: 1 });
  t.throws(() => check({ default: {} }, null), { message: "it must be an object, not null." });
  t.throws(() => check({ default: "x" }, 1), { message: "it must be a string, not 1." });
  t.throws(() => check({ oneOf: ["a"] }, "b"), { message: 'it must be a, not "b".' });
  t.throws(() => check({ oneOf: ["a", "b", "c"] }, "d"), { message: 'it must be a, b or c, not "d".' });
  t.is(check({}, 7), 7, "a required option without a rule may be anything");
});

test("a misspelled name is recognised if it is more than half right", (t) => {
  const names = ["electionTimeoutMs", "peers", "folder"];
  const misspelled = ["electionTimeotMs", "ElectionTimeoutMs", "electionTimeoutMss", "electoinTimeoutMs"];
  for (const name of misspelled) t.is(nearest(name, names), "electionTimeoutMs", name);
  t.is(nearest("pears", names), "peers");
  t.is(nearest("ab", ["ac"]), undefined, "exactly half is not enough");
  t.is(nearest("pr", ["peers"]), undefined, "two letters abbreviate nothing");
  t.is(nearest("eers", ["xeyersabcdefgh"]), undefined, "an abbreviation begins with the same letter");
  t.is(nearest("x", []), undefined);
});

test.serial(
  "a program that causes new warnings again and again is warned a limited number of times",
  async (t) => {
    const fresh = (await import(`../src/unknown.ts?run=${++runs}`)) as typeof import("../src/unknown.ts");
    let warned = 0;
    const listen = (): void => void warned++;
    process.on("warning", listen);
    t.teardown(() => process.off("warning", listen));
    for (let i = 0; i < 1_500; i++) fresh.warnOfSetting(`made up ${i}`);
    await new Promise((resolve) => setImmediate(resolve));
    t.true(warned > 900 && warned <= 1_000, `${warned}`);
  },
);
