// Reads a Compose file with Docker Compose itself, which needs no engine for that.
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type Plan, withCommand } from "./container.ts";
import { type ContainerFile, root } from "./files.ts";
import { hasProgram, run } from "./programs.ts";
import { type Image, sandbox } from "./sandbox.ts";

export interface Service {
  readonly image: string;
  readonly hostname?: string;
  readonly entrypoint: readonly string[] | null;
  readonly command: readonly string[] | null;
  readonly environment?: Readonly<Record<string, string>>;
  readonly tmpfs?: readonly string[];
  readonly volumes?: readonly { type: string; source: string; target: string; read_only?: boolean }[];
  readonly secrets?: readonly { source: string }[];
  readonly ports?: readonly { target: number }[];
  readonly healthcheck?: { readonly test: readonly string[] };
}

export interface Project {
  readonly services: Readonly<Record<string, Service>>;
  readonly secrets?: Readonly<Record<string, { file: string }>>;
}

/** Version 1 of Compose is too old for the files. */
export const hasCompose: boolean = hasProgram("docker-compose", "--dry-run");

/** Creates the secrets in `folder`, with the commands at the top of the file. Rejects if Compose prints a warning. */
export async function readProject({ path, text }: ContainerFile, folder: string): Promise<Project> {
  for (const [, command] of text.matchAll(/^# {3}(.*openssl rand.*)$/gm))
    await run(["sh", "-ec", command!], { cwd: folder });
  const [file, variables] = [join(folder, "compose.yaml"), join(folder, ".env")];
  if (!existsSync(variables)) await writeFile(variables, "");
  await writeFile(file, text);
  const home = join(root, dirname(path));
  const flags = [`--file=${file}`, `--env-file=${variables}`, `--project-directory=${home}`];
  const { stdout, stderr } = await run(["docker-compose", ...flags, "config", "--format=json"]);
  if (stderr !== "") throw new Error(`${path}: ${stderr}`);
  const project = JSON.parse(stdout) as Project;
  for (const secret of Object.values(project.secrets ?? {})) secret.file = secret.file.replace(home, folder);
  return project;
}

/** Creates the volumes of a service in `folder`. A new volume is a copy of the image's folder, with its owner. */
export async function planService(
  project: Project,
  name: string,
  image: Image,
  folder: string,
): Promise<Plan> {
  const service = project.services[name]!;
  const mounts: string[] = [];
  for (const { type, source, target, read_only } of service.volumes ?? []) {
    const path = type === "bind" ? source : join(folder, source);
    if (!existsSync(path))
      await run(
        sandbox(
          { ...image, user: "root" },
          ["--bind", folder, "/mnt"],
          ["cp", "-a", target, `/mnt/${source}`],
        ),
      );
    mounts.push(read_only ? "--ro-bind" : "--bind", path, target);
  }
  for (const [target, mode = "1777"] of (service.tmpfs ?? []).map((entry) => entry.split(":mode=")))
    mounts.push("--perms", mode, "--tmpfs", target!);
  for (const { source } of service.secrets ?? [])
    mounts.push(
      "--dir",
      "/run/secrets",
      "--ro-bind",
      project.secrets![source]!.file,
      `/run/secrets/${source}`,
    );
  const variables = { ...image.variables, ...service.environment };
  return {
    hostname: service.hostname ?? `container-of-${name}`,
    names: [name],
    image: withCommand({ ...image, variables }, service.entrypoint, service.command),
    mounts,
    ports: (service.ports ?? []).map(({ target }) => target),
    healthCheck: service.healthcheck?.test.slice(1),
  };
}
