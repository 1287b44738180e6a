import { hash } from "node:crypto";
import { existsSync } from "node:fs";
import { cp, mkdir, realpath, rename, rm } from "node:fs/promises";
import { dirname, join, posix, relative } from "node:path";
import { type Instruction, instructionsOf, isIgnored } from "./dockerfile.ts";
import { run } from "./programs.ts";
import { type Image, layersOf, sandbox } from "./sandbox.ts";

export interface Build {
  readonly dockerfile: string;
  readonly ignoreFile: string;
  /** The folder that COPY reads. */
  readonly context: string;
  readonly args?: Readonly<Record<string, string>>;
  /** Further flags of bubblewrap for each RUN. */
  readonly mounts?: readonly string[];
}

interface Stage extends Image {
  readonly name?: string | undefined;
  readonly args?: Readonly<Record<string, string>>;
}

const authority = process.env.NODE_EXTRA_CA_CERTS;
/** Lets npm reach its registry as it does on this machine. */
export const online: readonly string[] = [
  ...["/etc/resolv.conf", "/etc/hosts"].flatMap((file) => ["--ro-bind", file, file]),
  ...(authority
    ? ["--ro-bind", authority, "/run/ca.pem", "--setenv", "NODE_EXTRA_CA_CERTS", "/run/ca.pem"]
    : []),
];

const nameOf = (...inputs: unknown[]): string => hash("sha256", JSON.stringify(inputs)).slice(0, 16);

/** Runs the steps of Dockerfiles. Equal steps share a layer, so the repository is packed once for all images. */
export class Builder {
  readonly #folder: string;
  /** A failed step stays here, so that other images do not repeat it. */
  readonly #filled = new Map<string, Promise<string>>();

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Resolves with the stages. The last one is the image. */
  async build(build: Build): Promise<Image[]> {
    const stages: Stage[] = [];
    for (const instruction of instructionsOf(build.dockerfile)) {
      const before = instruction.keyword === "FROM" ? await this.#base() : stages.pop()!;
      stages.push({ ...before, ...(await this.#changesOf(instruction, before, stages, build)) });
    }
    return stages;
  }

  async #changesOf(
    { keyword, rest }: Instruction,
    stage: Stage,
    earlier: readonly Stage[],
    build: Build,
  ): Promise<Partial<Stage>> {
    const variables = { ...stage.args, ...stage.variables };
    const words = rest.replace(/\$\{(\w+)\}|\$(\w+)/g, (_, a, b) => variables[a ?? b] ?? "").split(/ +/);
    const pairs = words.map((word) => word.split(/=(.*)/) as [string, string?]);
    switch (keyword) {
      case "FROM":
        if (words[0] !== "node:26-slim")
          throw new Error(`The trial has no substitute for the image ${words[0]}.`);
        return { name: words[2] };
      case "ARG": {
        const args = pairs.map(([name, value]) => [name, build.args?.[name] ?? value ?? ""]);
        return { args: { ...stage.args, ...Object.fromEntries(args) } };
      }
      case "ENV":
        return { variables: { ...stage.variables, ...Object.fromEntries(pairs) } };
      case "WORKDIR":
        return { workdir: posix.resolve(stage.workdir, words[0]!) };
      case "USER":
        return { user: words[0]! };
      case "ENTRYPOINT":
        return { entrypoint: JSON.parse(rest), command: [] };
      case "CMD":
        return { command: JSON.parse(rest) };
      case "EXPOSE":
        return {};
      case "RUN":
        return this.#step({ ...stage, variables }, [...online, ...(build.mounts ?? [])], rest);
      case "COPY": {
        const from = earlier.find(({ name }) => words[0] === `--from=${name}`);
        const mount = from ? [...layersOf(from), "--ro-overlay"] : ["--ro-bind", await this.#context(build)];
        const sources = words.slice(from ? 1 : 0, -1).map((path) => `/mnt/${path}`);
        // Docker copies the contents of a folder, not the folder.
        const script = `for s in ${sources.join(" ")}; do [ -d $s ] && s=$s/.; cp -a $s ${words.at(-1)} || exit; done`;
        return this.#step({ ...stage, user: "root" }, [...mount, "/mnt"], script);
      }
    }
  }

  /** The substitute for node:26-slim: a minimal Debian, this machine's Node 26 and npm, and the user `node`. */
  async #base(): Promise<Image> {
    const debian = await this.#once("debian", (folder) =>
      run(["debootstrap", "--variant=minbase", "bookworm", folder, "https://deb.debian.org/debian"]),
    );
    const node = await this.#once("node", async (folder) => {
      const npm = await realpath((await run(["sh", "-c", "command -v npm"])).stdout.trim());
      await cp(dirname(dirname(npm)), join(folder, "usr/local/lib/node_modules/npm"), { recursive: true });
      await cp(process.execPath, join(folder, "usr/local/bin/node"));
    });
    const variables = { PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" };
    const image = {
      layers: [debian, node],
      variables,
      workdir: "/",
      user: "root",
      entrypoint: [],
      command: [],
    };
    const script = [
      "useradd --uid 1000 --create-home node",
      "ln -s ../lib/node_modules/npm/bin/npm-cli.js /usr/local/bin/npm",
      // debootstrap adds these for HTTPS, but the real image does not have them.
      "dpkg --purge ca-certificates openssl",
    ].join(" && ");
    return { ...image, ...(await this.#step(image, [], script)) };
  }

  #context({ context, ignoreFile }: Build): Promise<string> {
    const filter = (path: string) => !isIgnored(ignoreFile, relative(context, path));
    return this.#once(nameOf(context, ignoreFile), (folder) =>
      cp(context, folder, { recursive: true, verbatimSymlinks: true, filter }),
    );
  }

  async #step(image: Image, flags: readonly string[], script: string): Promise<Pick<Image, "layers">> {
    const { layers, variables, workdir, user } = image;
    const layer = await this.#once(
      nameOf(layers, variables, workdir, user, flags, script),
      async (folder) => {
        await mkdir(`${folder}.work`, { recursive: true });
        await run(sandbox(image, flags, ["sh", "-c", script], folder));
      },
    );
    return { layers: [...layers, layer] };
  }

  /** Fills a folder, unless an earlier call has completed it. */
  #once(name: string, fill: (folder: string) => Promise<unknown>): Promise<string> {
    if (!this.#filled.has(name)) this.#filled.set(name, this.#create(name, fill));
    return this.#filled.get(name)!;
  }

  async #create(name: string, fill: (folder: string) => Promise<unknown>): Promise<string> {
    const [folder, part] = [join(this.#folder, name), join(this.#folder, `${name}.part`)];
    if (existsSync(folder)) return folder;
    await rm(part, { recursive: true, force: true });
    await mkdir(part, { recursive: true });
    await fill(part);
    await rename(part, folder);
    return folder;
  }
}
