import { existsSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { openGuide, stopsCleanly } from "./guide.ts";

const key = crypto.randomUUID();

async function openApp(t: ExecutionContext) {
  const guide = await openGuide(t, "docs/guides/background-jobs.md", ["3000"]);
  const url = guide.local("http://127.0.0.1:3000");
  const read = async (id: number) => (await fetch(`${url}/jobs/${id}`)).text();
  return {
    guide,
    url,
    async start(file: string) {
      // AVA sets NODE_ENV to "test".
      const app = guide.run(`NODE_ENV=development CONSOLE_KEY=${key} node ${file}`);
      await app.prints("Listening");
      return app;
    },
    async add(to: string) {
      const headers = { "content-type": "application/json" };
      return (await fetch(`${url}/emails`, { method: "POST", headers, body: JSON.stringify({ to }) })).text();
    },
    reaches: (id: number, status: string) =>
      guide.until(async () => [await read(id)].find((text) => text.includes(`"status":"${status}"`))),
  };
}

test("background jobs: Express retries a job, reports its status, and keeps a failed job", async (t) => {
  const { guide, url, start, add, reaches } = await openApp(t);
  const [log, responses] = guide.blocks.filter(({ language }) => language === "text");
  const app = await start("app.mjs");
  t.is(await add("ada@example.com"), '{"id":1}');
  t.true(responses!.code.includes(await reaches(1, "completed")));
  await app.prints(log!.code);

  const { id } = JSON.parse(await add("ada"));
  const failed = { status: "failed", attempts: 1, error: "ada is not an email address" };
  t.deepEqual(JSON.parse(await reaches(id, "failed")), failed);
  t.regex(
    await (await fetch(`${url}/coterie/${key}?panel=Failed+jobs`)).text(),
    /ada is not an email address/,
  );
  for (const unknown of ["999", "0", "x"]) t.is((await fetch(`${url}/jobs/${unknown}`)).status, 404);
  await stopsCleanly(t, app);
});

test("background jobs: a CommonJS app adds a job, whose retries continue after a restart", async (t) => {
  const { url, start, add } = await openApp(t);
  const first = await start("app.cjs");
  t.is(await add("ada@example.com"), '{"id":1}');
  await stopsCleanly(t, first);
  await (await start("app.cjs")).prints("Job 1: sent to ada@example.com");
  t.is((await fetch(`${url}/coterie/${key}`)).status, 200);
  t.is((await fetch(`${url}/coterie`)).status, 403);
});

test("background jobs: the app's test exits, and leaves no data folder", async (t) => {
  const { guide } = await openApp(t);
  const tests = guide.run(guide.commands(/--test/)[0]!);
  t.is(await tests.exited, 0, tests.output);
  t.regex(tests.output, /pass 1/);
  t.false(existsSync(join(guide.folder, "data")));
});
