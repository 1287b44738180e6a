// Generates and builds an app in a temporary folder, and runs a copy of the built folder as real processes on loopback.
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { copyFileSync, cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { eventually, freePort, temporaryFolder } from "@coterie/test-support";
import { createTreeWithEmptyWorkspace } from "@nx/devkit/testing";
import type { ExecutionContext } from "ava";
import { packageFolders, root } from "../../../launch/projects.mjs";
import appGenerator from "../../src/app/generator.ts";

export const allProtocols = ["clocks", "crdt", "gossip", "hashing", "commit", "raft", "paxos"];
const endWithParent = new URL("../../../e2e/nodes/test/end-with-parent.ts", import.meta.url);
const esbuild = new URL("../../../bundle/node_modules/esbuild", import.meta.url);
export const guide = readFileSync(
  new URL("../../../../docs/guides/run-your-stack.md", import.meta.url),
  "utf8",
);
const execute = promisify(execFile);

/** Returns the app's folder. Its packages are links to this workspace, so it needs no install. */
export async function generateApp(folder: string, protocols: string[]): Promise<string> {
  const tree = createTreeWithEmptyWorkspace();
  tree.write("tsconfig.json", JSON.stringify({ references: [] }));
  tree.write("apps/docs/src/menu.ts", "");
  await appGenerator(tree, { name: "mystack", protocols });
  for (const { path, content } of tree.listChanges()) {
    if (!path.startsWith("apps/mystack/") || !content) continue;
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  mkdirSync(join(folder, "node_modules/@coterie"), { recursive: true });
  for (const [name, path] of packageFolders())
    symlinkSync(join(root, path), join(folder, "node_modules/@coterie", name), "junction");
  symlinkSync(fileURLToPath(esbuild), join(folder, "node_modules/esbuild"), "junction");
  return join(folder, "apps/mystack");
}

/** Adds a copy of the counter as a part with its own Raft group, as a user does. */
function addGroup(app: string, name: string): void {
  const [raft, stack] = ["raft", "stack"].map((file) => readFileSync(join(app, `src/${file}.ts`), "utf8"));
  writeFileSync(join(app, `src/${name}.ts`), raft.replaceAll('"counter"', `"${name}"`));
  const opened = stack.replace("parts: {", `$& ${name}: (part) => openAdded(host, part),`);
  writeFileSync(
    join(app, "src/stack.ts"),
    `import { openCounter as openAdded } from "./${name}.ts";\n${opened}`,
  );
}

interface BuildOptions {
  /** The app stays as it was generated, so its nodes answer no `ask` and no write. */
  readonly keepExamples?: boolean;
  /** The name of one more Raft group. */
  readonly newGroup?: string;
}

/** One process of a node. */
export class Node {
  readonly id: string;
  readonly env: Record<string, string>;
  readonly child: ChildProcess;
  /** Resolves with the exit status, or with the signal that has killed the process. */
  readonly ended: Promise<number | string>;
  output = "";
  #calls = 0;

  /** `changes` are set in the environment, which wins over the file of settings. */
  constructor([, ...args]: string[], settings: Record<string, string>, changes: Record<string, string>) {
    this.id = settings.COTERIE_ID;
    this.env = { ...settings, ...changes };
    this.child = spawn(process.execPath, [`--import=${endWithParent}`, ...args], {
      env: changes,
      stdio: ["pipe", "pipe", "pipe", "ipc"],
    });
    for (const stream of [this.child.stdout, this.child.stderr])
      stream.setEncoding("utf8").on("data", (text) => (this.output += text));
    this.ended = once(this.child, "close").then(([status, signal]) => status ?? signal);
  }

  /** The status is 0 if the node does not answer. */
  async get(path: string, connection = "close"): Promise<{ status: number; text: string }> {
    try {
      const response = await fetch(`http://${this.env.COTERIE_HTTP.trim()}${path}`, {
        headers: { connection },
      });
      return { status: response.status, text: await response.text() };
    } catch {
      return { status: 0, text: "" };
    }
  }

  async ready(): Promise<void> {
    const isReady = async () => (await this.get("/ready")).status === 200;
    const hasEnded = () => this.child.exitCode !== null;
    if (!(await eventually(async () => hasEnded() || isReady(), 90_000)) || hasEnded())
      throw new Error(`${this.id} is not ready: ${(await this.get("/ready")).text}\n${this.output}`);
  }

  /** Calls an action of remote-control.ts. */
  ask(action: string, ...args: unknown[]): Promise<unknown> {
    const call = this.#calls++;
    return new Promise((resolve, reject) => {
      const listener = (answer) => {
        if (answer.call !== call) return;
        this.child.off("message", listener);
        if (answer.error) reject(new Error(`${action} on ${this.id}: ${answer.error}\n${this.output}`));
        else resolve(answer.result);
      };
      this.child.on("message", listener).send({ call, action, args });
      void this.ended.then(() => reject(new Error(`${this.id} has ended:\n${this.output}`)));
    });
  }

  stop(signal: NodeJS.Signals = "SIGTERM"): Promise<number | string> {
    this.child.kill(signal);
    return this.ended;
  }
}

const freeAddress = async () => `127.0.0.1:${await freePort()}`;

/** At first three machines, operated as the guide "Run your own stack" says. */
export class Deployment {
  /** The nodes in COTERIE_PEERS. */
  ids = ["n1", "n2", "n3"];
  name = "production";
  secret = randomBytes(32).toString("hex");
  /** The latest process of each node. */
  readonly nodes: Record<string, Node> = {};
  readonly machines: Record<string, { address: string; http: string; data: string }> = {};
  readonly #processes: Node[] = [];
  #builds = 0;
  folder: string;
  /** The copy of the latest built folder. */
  app: string;

  static async create(t: ExecutionContext, protocols = allProtocols, options: BuildOptions = {}) {
    const deployment = new Deployment();
    deployment.folder = temporaryFolder(t);
    t.teardown(() => Promise.all(deployment.#processes.map((node) => node.stop("SIGKILL"))));
    await deployment.build(protocols, options);
    for (const id of deployment.ids) await deployment.newMachine(id);
    return deployment;
  }

  /** Builds a release, which each node runs from its next start on. */
  async build(protocols: string[], { keepExamples, newGroup }: BuildOptions = {}): Promise<void> {
    const clone = join(this.folder, "clone");
    const source = await generateApp(clone, protocols);
    if (!keepExamples) {
      copyFileSync(new URL("remote-control.ts", import.meta.url), join(source, "src/examples.ts"));
      copyFileSync(new URL("routes.ts", import.meta.url), join(source, "src/routes.ts"));
    }
    if (newGroup) addGroup(source, newGroup);
    await execute(process.execPath, [join(source, "build.ts")]);
    this.app = join(this.folder, `app-${++this.#builds}`);
    cpSync(join(source, "dist"), this.app, { recursive: true });
    rmSync(clone, { recursive: true });
  }

  /** The output of all processes so far. */
  get output(): string {
    return this.#processes.map((node) => node.output).join("");
  }

  othersThan(id: string): Node[] {
    return Object.values(this.nodes).filter((node) => node.id !== id);
  }

  /** Gives a node a new address and an empty folder, from its next start on. */
  async newMachine(id: string): Promise<void> {
    const [address, http] = [await freeAddress(), await freeAddress()];
    this.machines[id] = {
      address: `tcp://${address}`,
      http,
      data: join(this.folder, `${id}-${address.split(":")[1]}`),
    };
  }

  #settingsOf(id: string): Record<string, string> {
    return {
      COTERIE_ID: id,
      COTERIE_CLUSTER: this.name,
      COTERIE_PEERS: this.ids.map((peer) => `${peer}=${this.machines[peer].address}`).join(),
      COTERIE_DATA: this.machines[id].data,
      COTERIE_SECRET: this.secret,
      COTERIE_HTTP: this.machines[id].http,
    };
  }

  /** Writes a machine's settings, and returns the words of a command in the guide, with that machine's paths. */
  #command(id: string, pattern: RegExp): string[] {
    const file = join(this.folder, `${id}.env`);
    writeFileSync(
      file,
      Object.entries(this.#settingsOf(id))
        .map(([name, value]) => `${name}=${value}\n`)
        .join(""),
    );
    return pattern
      .exec(guide)[0]
      .replace("/etc/mystack.env", file)
      .replace("/opt/mystack", this.app)
      .replace("/var/lib/mystack", this.machines[id].data)
      .replace("/backup/n1", join(this.folder, id))
      .split(" ");
  }

  remove(id: string, on: string, changes: Record<string, string> = {}) {
    return this.run(`admin.mjs remove ${id}`, on, changes);
  }

  /** Runs a file of the build on the machine `on`, as the guide does. */
  run(command: string, on: string, changes: Record<string, string> = {}) {
    const [, ...args] = this.#command(on, /^node .*(?= \S+admin\.mjs)/m);
    const [file, ...rest] = command.split(" ");
    return execute(process.execPath, [...args, join(this.app, file), ...rest], { env: changes }).then(
      ({ stdout, stderr }) => ({ status: 0, output: stdout + stderr }),
      ({ code, stdout, stderr }) => ({ status: code, output: stdout + stderr }),
    );
  }

  async backUp(id: string): Promise<void> {
    const [program, ...args] = this.#command(id, /^tar -c.*/m);
    await execute(program, args);
  }

  /** Destroys all machines, and restores their backups on new ones. */
  async restore(): Promise<void> {
    for (const id of this.ids) {
      await this.nodes[id].stop("SIGKILL");
      rmSync(this.machines[id].data, { recursive: true });
      await this.newMachine(id);
      mkdirSync(this.machines[id].data);
      const [program, ...args] = this.#command(id, /^tar -x.*/m);
      await execute(program, args);
      await execute(process.execPath, this.#command(id, /^node .*adopt\.mjs/m).slice(1), { env: {} });
    }
    await Promise.all(this.ids.map((id) => this.start(id).ready()));
  }

  start(id: string, changes: Record<string, string> = {}): Node {
    const node = new Node(this.#command(id, /^node .*node\.mjs/m), this.#settingsOf(id), changes);
    this.#processes.push(node);
    this.nodes[id] = node;
    return node;
  }

  async found(): Promise<void> {
    await Promise.all(this.ids.map((id) => this.start(id).ready()));
  }

  /** `inherit` runs once the old address is free, and before the other nodes can learn the new one. */
  async replace(id: string, inherit?: () => Promise<void>): Promise<Node> {
    for (const other of this.othersThan(id)) await other.ready();
    await this.nodes[id].stop();
    await inherit?.();
    await this.newMachine(id);
    await this.start(id).ready();
    return this.nodes[id];
  }
}
