// The rules of the suite `deployed`, at invented times.
import test from "ava";
import { Ledger } from "../../simulation/deployed/ledger.ts";
import { isFaultError, Windows } from "../../simulation/deployed/windows.ts";

/** Has one window, from 10 s to 20 s. */
function rules(scope?) {
  const stage = { world: { now: 10_000 }, except() {} };
  const windows = new Windows(stage);
  using _ = windows.open("outage", scope);
  stage.world.now = 20_000;
  return { windows, ledger: new Ledger(stage, windows) };
}

test("windows: a call may fail only if it overlaps a window, and is in its scope", (t) => {
  const { windows } = rules((id) => id === "n1");
  const mayFail = (from, id = "n1") => windows.allow(id, new Error(), from, from + 5_000);
  t.deepEqual(
    [4_999, 5_000, 20_000, 20_001].map((from) => mayFail(from)),
    [false, true, true, false],
  );
  t.false(mayFail(12_000, "n2"));
});

test("windows: only an attempt that overlaps a window may repeat, and only with its key", (t) => {
  const { ledger } = rules();
  const run = (from, key = "k") => ledger.record({ name: "job", key, machine: "n1", from, to: from + 100 });
  t.is(run(1_000), undefined);
  t.regex(run(11_000), /runs again/);
  t.is(run(12_000), undefined);
  t.regex(run(13_000, "other"), /had the key/);
  t.is(run(25_000, "other"), undefined);
  t.regex(run(26_000, "other"), /runs again/);
});

test("windows: no attempt may repeat once all work has ended", (t) => {
  const { windows, ledger } = rules();
  const run = (from) => ledger.record({ name: "job", key: "k", machine: "n1", from, to: from + 100 });
  run(11_000);
  windows.forgetClosed();
  t.regex(run(50_000), /runs again/);
});

test("windows: an error's class counts, and its wording does not", (t) => {
  t.true(isFaultError(Object.assign(new Error("Any text."), { name: "BusyError" })));
  t.false(isFaultError(new TypeError("TimeoutError")));
});
