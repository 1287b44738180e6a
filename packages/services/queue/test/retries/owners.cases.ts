import test from "ava";
import { Scene } from "../support/scene.ts";

/** The job has the number 2, and has failed. Its report is acknowledged. */
function failedJob(version: number, result?: Uint8Array) {
  const scene = new Scene({ attemptsMax: 1 });
  scene.open("reports");
  scene.do({ type: "upgrade", version });
  const session = scene.session("worker");
  scene.consume(session, 5);
  scene.consume(session, 5, "reports", 2);
  const add = (id: string, continues?: number, queue = "q", own = {}) => {
    const root = { queue: "reports", id, body: Buffer.from(id), owns: { continues } };
    const flows = [[root, { queue, parent: 0, body: Buffer.from("job"), ...own }]];
    return scene.do({ type: "put-flows", version: 3, at: 1, flows }).values[1];
  };
  add("first");
  scene.end("job", "refused");
  scene.end("first", "acknowledged", { result });
  const retry = (version?: 1) => scene.do({ type: "move", queue: "q.dead", to: "q", version }).values[0];
  return { scene, add, retry, isRunning: () => scene.held.some(({ id }) => id === 2) };
}

for (const version of [undefined, 1] as const)
  test(`owners: a job that is moved in version ${version ?? 0} waits for its owner, also across snapshots`, async (t) => {
    const { scene, add, retry, isRunning } = failedJob(10);
    await scene.restore();
    t.deepEqual([retry(version), isRunning()], [1, false]);
    await scene.restore();
    t.deepEqual([add("second", 2), add("second", 2), isRunning()], [2, 2, true]);
    scene.end("job", "refused");
    retry(version);
    scene.end("first");
    t.deepEqual(scene.waiting(), ["job"], "the end of an earlier request does not count");
  });

test("owners: only the owner continues a job that it has refused, and only in the job's queue", (t) => {
  const { add, retry, isRunning } = failedJob(10, Uint8Array.of(1));
  t.is(retry(1), 0);
  t.not(add("other", 2, "reports"), 2);
  t.deepEqual([add("second", 2), isRunning()], [2, true]);
  t.not(add("third", 2), 2);
});

test("owners: they have no effect before version 10, which can adopt the earlier jobs", (t) => {
  const { scene, add, retry, isRunning } = failedJob(9, Uint8Array.of(1));
  t.not(add("second", 2), 2);
  t.deepEqual([retry(1), isRunning()], [1, true]);
  scene.do({ type: "upgrade", version: 10 });
  t.is(add("third", 2), 2);
});

test("owners: an owner learns that a later put has replaced its adopted job", (t) => {
  const { scene, add } = failedJob(10);
  const put = { queue: "q", id: "page", replace: true, delayMs: 50, body: Buffer.from("page") };
  const replace = () => scene.do({ type: "put-batch", version: 10, at: 1, puts: [put] }).values[0];
  const id = add("second", replace());
  t.not(replace(), id);
  t.like(scene.held[0].children.outcomes, [{ id, reason: "superseded" }]);
});

test("owners: a move without a version skips a job that its owner has refused", (t) => {
  t.is(failedJob(10, Uint8Array.of(1)).retry(), 0);
});

test("owners: a continued job gets the body and the options of the new put, unless that is delayed", (t) => {
  const own = { body: Buffer.from("fixed"), key: "acme", priority: 3, tags: ["new"] };
  const { scene, add } = failedJob(10);
  t.is(add("second", 2, "q", own), 2);
  const job = () => scene.machine.state.messages.get(2);
  t.like(job(), { body: "fixed", key: "acme", priority: 3, life: { tags: ["new"] } });
  scene.end("fixed", "refused");
  t.is(add("third", 2, "q", { delayMs: 1e9 }), 2);
  t.is(job().body, "fixed");
});
