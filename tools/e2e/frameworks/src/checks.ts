// Uses each project as its guide says.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "@coterie/test-support";
import { listens, type Project, request, type Terminal, until } from "./project.ts";

export interface Check {
  /** Packages that the check needs, in addition to the project's. */
  readonly installs: readonly string[];
  run(project: Project): Promise<void>;
}

const prints = (terminal: Terminal, text: string): Promise<void> =>
  until(`a process prints "${text}"`, () => terminal.output.includes(text));

/** Starts `coterie serve` with one token. `variables` are those of its clients. */
async function serve(project: Project) {
  const port = await freePort();
  const token = randomBytes(32).toString("hex");
  const start = (): Terminal =>
    project.start("node_modules/.bin/coterie serve", {
      COTERIE_HTTP: `127.0.0.1:${port}`,
      COTERIE_TOKENS: token,
    });
  let node = start();
  await listens(port);
  return {
    variables: { COTERIE_URL: `http://127.0.0.1:${port}`, COTERIE_TOKEN: token },
    async restart(): Promise<void> {
      await node.stop("SIGKILL");
      node = start();
    },
  };
}

async function disklessHosts(project: Project): Promise<void> {
  const { variables, restart } = await serve(project);
  const port = await freePort();
  const web = project.start("web.mjs", { ...variables, HOST: "127.0.0.1", PORT: `${port}` });
  await listens(port);
  await request(port, "/emails", { to: "before-any-worker" });
  const worker = project.start("worker.mjs", variables);
  await prints(worker, "Sent to before-any-worker");

  await restart();
  await listens(Number(new URL(variables.COTERIE_URL).port));
  await request(port, "/emails", { to: "after-a-crash" });
  await prints(worker, "Sent to after-a-crash");

  await project.run(
    `node --eval import("./lambda.mjs").then(({handler})=>handler({to:"lambda"}))`,
    variables,
  );
  await prints(worker, "Sent to lambda");
  assert.deepEqual([await web.stop(), await worker.stop()], [0, 0]);
}

async function nestjs(project: Project): Promise<void> {
  await project.run("npm run build");
  await project.run("npm test");
  const useBoth = async (variables: Record<string, string>): Promise<void> => {
    const port = await freePort();
    const app = project.start("dist/main.js", { ...variables, PORT: `${port}` });
    await listens(port);
    await assert.rejects(request(port, "/emails", { to: "ada" }), /status 400/);
    const { id } = JSON.parse(await request(port, "/emails", { to: "ada@example.com" }));
    assert.equal(await request(port, `/emails/${id}`), '{"status":"waiting"}');
    const worker = project.start("dist/worker.js", variables);
    const done = '{"status":"completed","output":"Sent to ada@example.com"}';
    await until("the worker has run the job", async () => (await request(port, `/emails/${id}`)) === done);
    await worker.stop();
    await app.stop();
  };
  // The two processes first share a folder, and then are clients.
  await useBoth({});
  const { variables } = await serve(project);
  await useBoth(variables);

  for (const file of ["app.module", "app.spec", "coterie.module", "email", "worker.module"])
    await project.edit(`src/${file}.ts`, "@coterie/cluster", "@coterie/client");
  await project.edit("src/app.spec.ts", "{ inMemory: true }", "");
  await project.run("npm run build");
  await project.run("npx jest", variables);
}

async function nextjs(project: Project): Promise<void> {
  const port = await freePort();
  const dev = project.start(`node_modules/.bin/next dev --hostname 127.0.0.1 --port ${port}`);
  await listens(port);
  await request(port, "/emails", { to: "first" });
  await prints(dev, "Sent to first");
  await project.edit("lib/jobs.js", "Sent to", "Mailed to");
  await until("the edited handler runs", async () => {
    await request(port, "/emails", { to: "probe" });
    return dev.output.includes("Mailed to probe");
  });
  for (let i = 0; i < 10; i++) await request(port, "/emails", { to: `edited-${i}` });
  await until("ten jobs have run", () => dev.output.match(/ to edited-/g)?.length === 10);
  assert.doesNotMatch(dev.output, /Sent to edited/);
  await dev.stop();

  await project.run("npx next build");
  const start = (more = {}): Terminal =>
    project.start(".next/standalone/server.js", {
      HOSTNAME: "127.0.0.1",
      PORT: `${port}`,
      COTERIE_DATA: join(project.folder, "production-data"),
      ...more,
    });
  const first = start();
  await listens(port);
  await request(port, "/emails", { to: "now" });
  await prints(first, "Mailed to now");
  await request(port, "/emails", { to: "later", delayMs: 10_000 });
  await first.stop();
  assert.doesNotMatch(first.output, /to later/);
  // The job survives a build, and runs without a request. A secret must not need files that the build omits.
  await project.run("npx next build");
  await prints(start({ COTERIE_SECRET: randomBytes(32).toString("hex") }), "Mailed to later");
}

async function pm2(project: Project): Promise<void> {
  const port = await freePort();
  const variables = { PORT: `${port}`, PM2_HOME: join(project.folder, ".pm2") };
  const pm2 = (line: string): Promise<string> => project.run(`npx pm2 ${line}`, variables);
  const pids = async (): Promise<string[]> => (await pm2("pid app")).trim().split("\n");
  try {
    await pm2("start ecosystem.config.cjs");
    const before = await pids();
    assert.equal(before.length, 4);
    const sent = new Map([[Number(await project.run("node add-job.mjs script")), "script"]]);
    const failures: unknown[] = [];
    let count = 0;
    let isReloading = true;
    const load = async (): Promise<void> => {
      while (isReloading) {
        const to = `user-${count++}`;
        await request(port, "/emails", { to }).then(
          (text) => sent.set(JSON.parse(text).id, to),
          (error) => failures.push(error),
        );
        await sleep(20);
      }
    };
    const reload = async (): Promise<void> => {
      try {
        for (let i = 0; i < 2; i++) await pm2("reload app");
      } finally {
        isReloading = false;
      }
    };
    await Promise.all([reload(), load(), load(), load(), load()]);
    assert.deepEqual(failures.slice(0, 3), []);
    assert.equal(new Set([...before, ...(await pids())]).size, 8);
    assert.equal(sent.size, count + 1);
    for (const [id, to] of sent)
      await until(`job ${id} has run`, async () =>
        (await request(port, `/emails/${id}`)).includes(`"Sent to ${to}"`),
      );
    console.log(`pm2: ${count} requests during two reloads`);
  } catch (error) {
    console.error(await pm2("logs --nostream --lines 30"));
    throw error;
  } finally {
    await pm2("kill");
  }
}

async function testRunners(project: Project): Promise<void> {
  const jest = "node --experimental-vm-modules node_modules/jest/bin/jest.js jest.test.js";
  await project.run("node --test node.test.js");
  await project.run("node early-fakes.js");
  await project.run("npx ava ava.test.js --timeout=2m");
  await project.run("npx vitest run vitest.test.js");
  await project.run(jest);
  await project.run(`${jest} --config={"fakeTimers":{"enableGlobally":true}}`);
}

/** By the name of the project's folder. */
export const checks: Readonly<Record<string, Check>> = {
  "diskless-hosts": { installs: ["coterie"], run: disklessHosts },
  nestjs: { installs: ["coterie", "@coterie/client"], run: nestjs },
  nextjs: { installs: [], run: nextjs },
  pm2: { installs: [], run: pm2 },
  "test-runners": { installs: [], run: testRunners },
};
