// Writes the API reference as Markdown, one page for each entry point for users.
//
//   node src/api.ts FOLDER
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import {
  Application,
  Comment,
  Converter,
  type DeclarationReflection,
  type Reflection,
  ReflectionKind,
  type TypeDocOptions,
} from "typedoc";
import type { PluginOptions } from "typedoc-plugin-markdown";
import { type Package, publishedPackages, root } from "./repository.ts";

/** Users import the types of these packages from others, such as `@coterie/host`. */
const reexported = ["@coterie/ports", "@coterie/node-kit"];

/** This package has no dependency on the services, but exports their types. */
const client = "@coterie/client";

/** TypeDoc describes a type at its first export and links to it from the others, so dependencies must come first. */
function dependenciesFirst(packages: readonly Package[]): Package[] {
  const sorted = new Set<Package>();
  const add = (one: Package): void => {
    if (sorted.has(one) || reexported.includes(one.name)) return;
    for (const other of packages) if (one.dependencies.includes(other.name)) add(other);
    sorted.add(one);
  };
  for (const one of packages) if (one.name !== client) add(one);
  return [...new Set([...sorted, ...packages])];
}

const out = process.argv[2]!;
const entries = dependenciesFirst(publishedPackages()).flatMap(({ entries }) => entries);
const files = entries.map(({ source }) => join(root, source).replaceAll("\\", "/"));

// One program for all packages, so that the compiler reads shared sources only once.
const tsconfig = join(dirname(out), "tsconfig.api.json");
mkdirSync(dirname(tsconfig), { recursive: true });
const compilerOptions = {
  composite: false,
  incremental: false,
  noEmit: true,
  rootDir: root,
  lib: ["es2024", "esnext.disposable", "dom"],
};
writeFileSync(
  tsconfig,
  JSON.stringify({ extends: join(root, "tsconfig.base.json"), compilerOptions, files }),
);

const options: TypeDocOptions & PluginOptions = {
  plugin: ["typedoc-plugin-markdown"],
  tsconfig,
  entryPoints: files,
  out,
  name: "Coterie",
  readme: "none",
  logLevel: "Error",
  skipErrorChecking: true,
  validation: false,
  disableSources: true,
  excludeExternals: true,
  excludeInternal: true,
  excludeProtected: true,
  groupOrder: ["Functions", "Interfaces", "Type Aliases", "Variables", "Classes", "*"],
  sort: ["source-order"],
  sortEntryPoints: false,
  router: "module",
  useCustomAnchors: true,
  hideBreadcrumbs: true,
  hidePageHeader: true,
  useCodeBlocks: false,
  expandObjects: true,
  expandParameters: true,
  parametersFormat: "table",
  interfacePropertiesFormat: "table",
  classPropertiesFormat: "table",
  typeAliasPropertiesFormat: "table",
  propertyMembersFormat: "table",
  typeDeclarationFormat: "table",
  enumMembersFormat: "table",
  tableColumnSettings: {
    hideDefaults: true,
    hideInherited: true,
    hideModifiers: true,
    hideOverrides: true,
    hideSources: true,
  },
};
const typedoc = await Application.bootstrapWithPlugins(options);
typedoc.converter.on(Converter.EVENT_CREATE_DECLARATION, (context, reflection) => {
  if (!reflection.kindOf(ReflectionKind.Module)) return;
  const file = context.getSymbolFromReflection(reflection)?.valueDeclaration?.getSourceFile().fileName;
  reflection.name = entries[files.indexOf(file ?? "")]?.name ?? reflection.name;
});
const project = await typedoc.convert();
if (project === undefined) process.exit(1);

// TypeDoc gives a type without a comment the comment of its base type, which describes something else.
const types = project.getReflectionsByKind(ReflectionKind.ClassOrInterface) as DeclarationReflection[];
const textOf = (type: Reflection | undefined): string => Comment.combineDisplayParts(type?.comment?.summary);
const copies = types.filter((type) =>
  type.extendedTypes?.some((base) => base.type === "reference" && textOf(base.reflection) === textOf(type)),
);
for (const type of copies) delete type.comment;

// The static field `shared` of the error classes only serves `instanceof`.
for (const field of project.getReflectionsByKind(ReflectionKind.Property))
  if (field.name === "shared" && field.flags.isStatic) project.removeReflection(field);

await typedoc.generateOutputs(project);
process.exitCode = typedoc.logger.hasErrors() ? 1 : 0;
