// Checks the dependencies between projects. A project's folder says in which layer it is, and a project depends only on its own
// layer and on those below. This script does not check for undeclared imports. They fail anyway, because pnpm isolates
// node_modules.
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { groups, projectFolders, root } from "../launch/projects.mjs";

type Names = Readonly<Record<string, unknown>>;

export interface Project {
  /** The folder in the repository, such as `packages/protocols/raft`. */
  readonly folder: string;
  readonly name: string;
  readonly dependencies?: Names;
  readonly optionalDependencies?: Names;
  readonly devDependencies?: Names;
  readonly peerDependencies?: Names;
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>;
}

/** The layers from bottom to top. */
const layers = [...groups, "apps", "tools"];

/** Every protocol may use these. */
const basicProtocols = ["@coterie/clocks", "@coterie/hashing"];

const layerOf = ({ folder }: Project): string =>
  folder === "packages/coterie" ? "apps" : folder.replace(/^packages\//, "").split("/")[0]!;

const isProtocol = (project: Project): boolean => ["protocols", "teaching"].includes(layerOf(project));

/** Whether users who install `from` get the package `name` too. */
const installs = (from: Project, name: string): boolean =>
  name in { ...from.dependencies, ...from.optionalDependencies } ||
  (name in { ...from.peerDependencies } && !from.peerDependenciesMeta?.[name]?.optional);

const dependsOn = (from: Project, name: string): boolean =>
  installs(from, name) || name in { ...from.devDependencies, ...from.peerDependencies };

/** The rule that forbids a dependency, if there is one. */
function ruleAgainst(from: Project, to: Project): string | undefined {
  const [own, its] = [layerOf(from), layerOf(to)];
  const isInstalled = installs(from, to.name);
  // All tests and benchmarks may use the testing packages and the tools.
  if (!isInstalled && ["testing", "tools"].includes(its)) return undefined;
  if (layers.indexOf(its) > layers.indexOf(own)) return `the layer ${its} is above the layer ${own}`;
  // Tests may also use what users pass to a package, such as a replicated log.
  if (!isInstalled || !groups.includes(own)) return undefined;
  if (its === "testing" && own !== its) return "make it a development dependency or an optional peer";
  if (to.name === "@coterie/host" && (own === "foundation" || isProtocol(from)))
    return "a protocol runs on any Host; import the name from the package that defines it";
  if (its === "teaching") return "only apps may use the packages for teaching";
  if (isProtocol(from) && isProtocol(to) && !basicProtocols.includes(to.name))
    return "protocols do not import each other; a service or an app combines them";
  return undefined;
}

/** Development dependencies count too, because nx and pnpm refuse to build projects that depend on each other. */
function cycles(projects: readonly Project[]): string[] {
  const found: string[] = [];
  const done = new Set<Project>();
  const visit = (project: Project, path: readonly string[]): void => {
    const { name } = project;
    if (path.includes(name)) found.push(`a cycle: ${[...path.slice(path.indexOf(name)), name].join(" -> ")}`);
    if (done.has(project)) return;
    done.add(project);
    for (const next of projects) if (dependsOn(project, next.name)) visit(next, [...path, name]);
  };
  for (const project of projects) visit(project, []);
  return found;
}

export function violations(projects: readonly Project[]): string[] {
  const found: string[] = [];
  for (const from of projects) {
    if (!layers.includes(layerOf(from))) {
      found.push(`${from.folder} is in no layer: move it to packages/{${groups}}`);
      continue;
    }
    for (const to of projects) {
      const rule = dependsOn(from, to.name) && ruleAgainst(from, to);
      if (rule) found.push(`${from.name} must not depend on ${to.name}: ${rule}`);
    }
  }
  return [...found, ...cycles(projects)];
}

if (import.meta.main) {
  // `projectFolders` does not list a package in an unknown group.
  const installed = globSync("packages/*/*/package.json", { cwd: root }).map((file) =>
    dirname(file).replaceAll("\\", "/"),
  );
  const found = violations(
    [...new Set([...projectFolders(), ...installed])].map((folder) => ({
      ...JSON.parse(readFileSync(join(root, folder, "package.json"), "utf8")),
      folder,
    })),
  );
  for (const line of found) console.error(`layers: ${line}`);
  console.log(found.length > 0 ? `layers: ${found.length} violations` : "layers: ok");
  process.exitCode = found.length > 0 ? 1 : 0;
}
