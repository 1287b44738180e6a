// Builds every image and starts every deployment, with bubblewrap in place of an engine. See ../README.md.
import { randomBytes } from "node:crypto";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, relative } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { parseAllDocuments } from "yaml";
import { missing, Network } from "../../../apps/cluster/hosts/network.ts";
import { allProtocols, generateApp } from "../../plugin/test/support/deployment.ts";
import { Builder, online } from "../src/builder.ts";
import { hasCompose, planService, readProject } from "../src/compose.ts";
import { Container } from "../src/container.ts";
import { isIgnored } from "../src/dockerfile.ts";
import { composeFiles, dockerfiles, manifestFiles, root } from "../src/files.ts";
import { hasProgram, run } from "../src/programs.ts";
import { layersOf, sandbox } from "../src/sandbox.ts";
import { podsOf } from "./containers.ts";
import { createSecret, planPod } from "./pods.ts";

const obstacle = [
  await missing(),
  !hasProgram("bwrap", "--overlay") && "bubblewrap 0.11 is missing",
  !hasProgram("debootstrap", "--variant") && "debootstrap is missing",
  !hasProgram("curl", "--fail") && "curl is missing",
  !hasCompose && "docker-compose is missing",
].find(Boolean);
if (obstacle && process.env.GITHUB_ACTIONS) throw new Error(`The images cannot be tried: ${obstacle}`);
if (obstacle) console.error(`The images are not tried: ${obstacle}`);
const trial = obstacle ? test.serial.skip : test.serial;

let scratch: string;
let builder: Builder;
/** The function that builds each tag. A test builds only the images that it needs. */
const recipes = new Map();
const built = new Map();
function stagesOf(tag) {
  if (!built.has(tag)) built.set(tag, recipes.get(tag)());
  return built.get(tag);
}
const imageOf = async (tag) => (await stagesOf(tag)).at(-1);
const newFolder = () => mkdtempSync(join(scratch, "files-"));
const read = (path) => readFileSync(join(root, path), "utf8");
const outputOf = async (image, ...command) =>
  (await run(sandbox(image, ["--unshare-net"], command))).stdout.trim();

/** Builds the manual's Dockerfile around the manual's server.js. The tarballs take the place of a registry. */
async function buildApplication({ path, text }) {
  const context = newFolder();
  const [packed] = await stagesOf("coterie-server");
  const mounts = [...layersOf(packed), "--ro-overlay", "/mnt"];
  writeFileSync(
    join(context, "server.js"),
    /```js file=server\.js.*?\n(.*?)```/s.exec(read("docs/operations/production.md"))[1],
  );
  writeFileSync(join(context, "package.json"), '{ "type": "module" }');
  const lock =
    "npm install --package-lock-only --no-audit /mnt/source/out/packages/coterie-cluster-[0-9]*.tgz";
  await run(
    sandbox(
      { ...packed, workdir: "/app" },
      [...online, ...mounts, "--bind", context, "/app"],
      ["sh", "-c", lock],
    ),
  );
  const ignoreFile = /Add (.*) to `\.dockerignore`/
    .exec(read(path))[1]
    .match(/[\w.]+(?=`)/g)
    .join("\n");
  return builder.build({ dockerfile: text, ignoreFile, context, mounts });
}

/** Generates an app in a copy of the repository, and builds the app's Dockerfile. */
async function buildGeneratedApp() {
  const app = await generateApp(newFolder(), allProtocols);
  const [dockerfile, ignoreFile] = ["Dockerfile", "Dockerfile.dockerignore"].map((name) =>
    readFileSync(join(app, name), "utf8"),
  );
  const context = newFolder();
  cpSync(root, context, { recursive: true, filter: (path) => !isIgnored(ignoreFile, relative(root, path)) });
  cpSync(app, join(context, "apps/mystack"), { recursive: true });
  await run(
    [
      join(root, "node_modules/.bin/pnpm"),
      "--dir",
      context,
      "install",
      "--lockfile-only",
      "--no-frozen-lockfile",
      "--prefer-offline",
    ],
    { env: process.env },
  );
  return builder.build({ dockerfile, ignoreFile, context });
}

test.before("every Dockerfile has a tag", async (t) => {
  scratch = mkdtempSync(join(tmpdir(), "images-"));
  builder = new Builder(process.env.IMAGE_LAYERS ?? join(scratch, "layers"));
  const paths = new Set();
  for (const file of composeFiles)
    for (const { image, build } of Object.values((await readProject(file, newFolder())).services)) {
      if (!build) continue;
      const path = relative(root, join(build.context, build.dockerfile));
      recipes.set(image, () =>
        builder.build({ ...build, dockerfile: read(path), ignoreFile: read(`${path}.dockerignore`) }),
      );
      paths.add(path);
    }
  // Generated apps have copies of the template's Dockerfile.
  recipes.set("mystack", buildGeneratedApp);
  const others = dockerfiles.filter(
    ({ path }) => !paths.has(path) && !/^apps\/[^/]+\/Dockerfile$/.test(path),
  );
  t.deepEqual(
    others.map(({ path }) => path),
    ["docs/operations/kubernetes.md"],
  );
  recipes.set("app", () => buildApplication(others[0]));
});
test.after.always(() => scratch && rmSync(scratch, { recursive: true }));

async function until(containers, attempt) {
  const end = performance.now() + 180_000;
  for (;;) {
    const ended = containers.find(({ hasEnded }) => hasEnded);
    if (ended) throw new Error(`${ended.plan.hostname} has exited with ${await ended.ended}`);
    try {
      if ((await attempt()) !== false) return;
    } catch (error) {
      if (performance.now() > end) throw error;
    }
    if (performance.now() > end) throw new Error(`Never: ${attempt}`);
    await sleep(1_000);
  }
}

/** Gives each name a network namespace, and resolves with the steps of a deployment's life. */
async function deploy(t, names, planOf) {
  const network = await Network.create(names);
  t.teardown(() => network[Symbol.asyncDispose]());
  const plans = new Map();
  for (const name of names) plans.set(name, await planOf(name, network.addressOf(name)));
  const hosts = join(newFolder(), "hosts");
  const lines = [...plans].map(([name, plan]) =>
    [network.addressOf(name), plan.hostname, ...plan.names].join(" "),
  );
  writeFileSync(hosts, ["127.0.0.1 localhost", ...lines, ""].join("\n"));
  const outside = (...command) => run(["ip", "netns", "exec", network.space("switch"), ...command]);
  const curl = (...args) =>
    outside("curl", "--fail", "--silent", "--show-error", "--max-time", "30", ...args);

  function start(name) {
    const container = new Container(plans.get(name), network.space(name), hosts);
    t.teardown(async () => {
      await container[Symbol.asyncDispose]();
      if (!t.passed) t.log(`${name}: ${container.output.slice(-1_500)}`);
    });
    return container;
  }

  /** Starts the containers, waits until they are healthy, calls `use`, and stops them. */
  async function serve(chosen, use = () => {}) {
    const byName = Object.fromEntries(chosen.map((name) => [name, start(name)]));
    const all = Object.values(byName);
    for (const [name, container] of Object.entries(byName)) {
      const { ports, healthCheck, probes = [] } = container.plan;
      for (const port of ports)
        await until(all, () => outside("bash", "-c", `: </dev/tcp/${network.addressOf(name)}/${port}`));
      if (healthCheck) await until(all, () => container.exec(...healthCheck));
      for (const url of probes) await until(all, () => curl(url));
      t.regex(await container.exec("cat", "/proc/self/status"), /^Uid:\t1000\t.*^CapEff:\t0+$/ms);
      await t.throwsAsync(container.exec("touch", "/home/node/file"), { message: /Read-only file system/ });
      await container.exec("touch", "/tmp/file");
    }
    await use(byName);
    for (const container of all.reverse()) {
      const late = sleep(120_000, "still running", { ref: false });
      t.is(await Promise.race([container.stop("SIGTERM"), late]), 0, container.plan.hostname);
      t.notRegex(container.output, /CoterieOptionWarning|EROFS|EACCES/);
    }
    const checked = all.find(({ plan }) => plan.healthCheck);
    if (checked) await t.throwsAsync(checked.exec(...checked.plan.healthCheck), { code: 1 });
  }
  return { network, start, serve, curl };
}

trial("the server's image has fewer than 45 packages, and no code of the demo", async (t) => {
  const pattern = String.raw`.*/node_modules/\(@[^/]+/\)?[^/]+/package\.json`;
  const files = await outputOf(await imageOf("coterie-server"), "find", "/coterie", "-regex", pattern);
  const names = files.split("\n").map((file) => /.*node_modules\/(.*)\/package\.json/.exec(file)[1]);
  t.log(`${names.length} packages`);
  t.true(names.includes("@coterie/server") && names.length < 45, names.join());
  for (const name of ["coterie", "@coterie/demo"]) t.false(names.includes(name), name);
  await t.throwsAsync(outputOf(await imageOf("coterie-server"), "ls", "/source"), {
    message: /No such file/,
  });
});

trial("both images of a node have `coterie serve`", async (t) => {
  for (const tag of ["coterie", "coterie-server"])
    t.regex(await outputOf(await imageOf(tag), "coterie", "serve", "--help"), /--http/, tag);
});

trial("a generated app's containers become ready, remove a dead node, and start again", async (t) => {
  const image = await imageOf("mystack");
  await t.throwsAsync(outputOf(image, "ls", "/source"), { message: /No such file/ });
  t.true(Number.parseInt(await outputOf(image, "du", "-sm", "/app"), 10) < 70);
  const peers = (...ids) => ids.map((id) => `${id}=tcp://${id}:7601`).join();
  const settings = {
    COTERIE_CLUSTER: "production",
    COTERIE_PEERS: peers("n1", "n2", "n3"),
    COTERIE_SECRET: randomBytes(32).toString("hex"),
  };
  const folder = newFolder();
  const { serve } = await deploy(t, ["n1", "n2", "n3"], async (name, address) => {
    const volumes = [{ type: "volume", source: name, target: "/data" }];
    const service = { environment: { ...settings, COTERIE_ID: name }, volumes, tmpfs: ["/tmp"] };
    const plan = await planService({ services: { [name]: service } }, name, image, folder);
    return { ...plan, probes: [`http://${address}:7600/ready`] };
  });
  await serve(["n1", "n2", "n3"]);
  // With this list, the command must reach another machine.
  const remove = ["env", `COTERIE_PEERS=${peers("n2", "n3")}`, "node", "remove.mjs", "n3"];
  await serve(["n1", "n2"], async ({ n1 }) => t.is(await n1.exec(...remove), "n3 is removed."));
});

for (const file of composeFiles)
  trial(`the services of ${file.path} become healthy, and stop on SIGTERM`, async (t) => {
    const folder = newFolder();
    const project = await readProject(file, folder);
    const names = Object.keys(project.services);
    const { network, start, serve, curl } = await deploy(t, names, async (name) =>
      planService(project, name, await imageOf(project.services[name].image), folder),
    );
    const jobs = names.filter((name) =>
      Object.values(project.services).some(
        ({ depends_on }) => depends_on?.[name]?.condition === "service_completed_successfully",
      ),
    );
    // Each `docker compose up` runs a job again.
    for (const name of [...jobs, ...jobs]) t.is(await start(name).ended, 0, name);
    await serve(
      names.filter((name) => !jobs.includes(name)),
      async ({ web, worker }) => {
        if (!web) return;
        await curl("--data", "ada", `http://${network.addressOf("web")}:8080/`);
        await until([worker], () => worker.output.includes("Welcome, ada"));
        t.regex(await web.exec("coterie", "status"), /node3/);
      },
    );
  });

for (const { path, text } of manifestFiles) {
  const objects = parseAllDocuments(text).map((document) => document.toJS());
  const set = objects.find(({ kind }) => kind === "StatefulSet");
  if (!set) continue;
  trial(`the StatefulSet of ${path} passes its probes, also after a restart`, async (t) => {
    const folder = newFolder();
    const image = await imageOf(basename(set.spec.template.spec.containers[0].image).split(":")[0]);
    const secrets = await createSecret(path, image, folder);
    const pods = new Map(podsOf(set).map((pod) => [pod.name, pod]));
    const names = [...pods.keys()];
    const { serve } = await deploy(t, names, (name, address) =>
      planPod(objects, pods.get(name), { image, secrets, address, folder }),
    );
    await serve(names);
    await serve(names);
  });
}
