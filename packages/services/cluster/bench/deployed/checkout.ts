import { execFileSync } from "node:child_process";
import { globSync } from "node:fs";
import { join, resolve } from "node:path";

/** The folders of the built packages of one checkout of Coterie. */
export interface Checkout {
  readonly cluster: string;
  readonly etcd: string;
}

/** Builds the bundles that users install. The checkout must be installed, and have its generated code. */
export function build(folder: string): Checkout {
  const find = (name: string): string => {
    // Earlier commits have no groups of packages.
    const [manifest] = globSync(`packages/{,*/}${name}/package.json`, { cwd: folder });
    if (manifest === undefined)
      throw new Error(`${folder} is not a checkout of Coterie: it has no package ${name}`);
    return resolve(folder, manifest, "..");
  };
  const checkout = { cluster: find("cluster"), etcd: find("etcd") };
  try {
    execFileSync(process.execPath, [join(folder, "tools/bundle/main.ts"), "--all"]);
  } catch (cause) {
    throw new Error(`${folder} could not be built: run "npm run bench -- --help" there to install it`, {
      cause,
    });
  }
  return checkout;
}
