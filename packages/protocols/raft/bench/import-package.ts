import { globSync } from "node:fs";
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";

/** Imports one of our packages from the checkout that is measured. */
export function importPackage<Exports>(checkout: string, name: string): Promise<Exports> {
  const [manifest] = globSync(`packages/{,*/}${name}/package.json`, { cwd: checkout });
  if (manifest === undefined) throw new Error(`${checkout} is not a checkout of Coterie`);
  return import(pathToFileURL(createRequire(resolve(checkout, manifest)).resolve(`@coterie/${name}`)).href);
}
