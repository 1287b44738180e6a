import { join } from "node:path";
import { generateFiles, type Tree } from "@nx/devkit";
import { packageFolders } from "../../../launch/projects.mjs";
import { addReference, checkName, format, install } from "../project.ts";

export interface AppOptions {
  /** The app's folder in `apps`, for instance `inventory`. */
  readonly name: string;
  /** The protocols of the stack. Every app has the transport. */
  readonly protocols?: readonly string[];
}

/** Describes a file in `files/protocols`. */
interface Template {
  readonly does: string;
  /** The package that documents it. Default: the protocol's name. */
  readonly from?: string;
  /** The other packages that it imports, if not every app has them. */
  readonly imports?: readonly string[];
}

const catalog: Readonly<Record<string, Template>> = {
  transport: { does: "calls a method on another node" },
  clocks: { does: "orders a call and its answer with vector clocks" },
  crdt: { does: "replicates a set without coordination", imports: ["crdt-sync"] },
  gossip: { does: "finds out which nodes are alive" },
  hashing: { does: "picks the node that owns a key" },
  shards: { does: "spreads accounts over replicated shards", from: "stack", imports: ["state-machine"] },
  commit: { does: "moves money between accounts with two-phase commit" },
  raft: { does: "replicates a counter", imports: ["state-machine"] },
  paxos: { does: "chooses one value, which never changes" },
};

const menu = "apps/docs/src/menu.ts";
/** The menu's list of apps, up to its closing quote. */
const menuApps = /within\(\s*"@apps",\s*"[^"]*/;

/** The transport and the named protocols, in the order in which the stack opens them. */
function chooseProtocols(named: readonly string[]): string[] {
  const known = Object.keys(catalog);
  const choices = `choose from ${known.join(", ")}`;
  if (named.length === 0) throw new Error(`name the protocols, as in --protocols=gossip,raft: ${choices}`);
  const unknown = named.find((protocol) => !known.includes(protocol));
  if (unknown !== undefined)
    throw new Error(`there is no template for ${JSON.stringify(unknown)}: ${choices}`);
  return known.filter((protocol) => protocol === "transport" || named.includes(protocol));
}

/**
 * Generates an app that runs the chosen protocols on one host. Also adds the app to the root tsconfig.json and to the menu of
 * the documentation site. Returns a function that installs dependencies and formats the files.
 */
export default async function appGenerator(tree: Tree, options: AppOptions): Promise<() => void> {
  const { name } = options;
  checkName(tree, "app", name);
  const protocols = chooseProtocols(options.protocols ?? []);
  const packageOf = (protocol: string): string => catalog[protocol]!.from ?? protocol;
  const imports = protocols.flatMap((protocol) => [
    packageOf(protocol),
    ...(catalog[protocol]!.imports ?? []),
  ]);
  const root = `apps/${name}`;
  const values = {
    tmpl: "",
    name,
    protocols,
    catalog,
    packageOf,
    has: (protocol: string): boolean => protocols.includes(protocol),
    dependencies: [...new Set(["host", "raft", "stack", ...imports])].sort(),
    folders: packageFolders(),
  };
  generateFiles(tree, join(import.meta.dirname, "files/common"), root, values);
  generateFiles(tree, join(import.meta.dirname, "files/protocols"), `${root}/src`, values);
  for (const protocol of Object.keys(catalog))
    if (!values.has(protocol)) tree.delete(`${root}/src/${protocol}.ts`);
  addReference(tree, root);
  tree.write(menu, tree.read(menu, "utf8")!.replace(menuApps, `$& ${name}`));
  return () => {
    install(tree);
    format(tree, root, menu);
    console.log(`\nTo start three nodes, run: cd ${root} && npm start`);
  };
}
