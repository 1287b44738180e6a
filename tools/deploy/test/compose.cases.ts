import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { needs, temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { parse } from "yaml";
import { hasCompose, readProject } from "../src/compose.ts";
import { instructionsOf, isIgnored } from "../src/dockerfile.ts";
import { composeFiles, dockerfiles, manifestFiles, root } from "../src/files.ts";

function read(t, file) {
  const folder = temporaryFolder(t);
  return readProject(file, folder);
}

test("the search finds each kind of file, also in the manual", (t) => {
  for (const files of [dockerfiles, composeFiles, manifestFiles])
    t.true(files.some(({ path }) => path.startsWith("apps/cluster/deploy/")));
  for (const files of [dockerfiles, manifestFiles]) t.true(files.some(({ path }) => path.endsWith(".md")));
});

test("exactly one service builds each tag, and no service pulls it", (t) => {
  const services = composeFiles.flatMap(({ path, text }) =>
    Object.values(parse(text, { merge: true }).services).map((service) => ({ ...service, path })),
  );
  for (const { path, image, build, pull_policy } of services) {
    const builders = services.filter((other) => other.image === image && other.build);
    t.deepEqual(
      builders.map((builder) => builder.path),
      [path],
      image,
    );
    t.is(pull_policy, build ? "build" : "never", path);
  }
});

for (const file of composeFiles)
  needs(
    "docker-compose",
    hasCompose,
    test,
  )(`docker-compose accepts ${file.path}, whose containers are confined`, async (t) => {
    const { services, secrets = {} } = await read(t, file);
    const paths = Object.values(secrets).map((secret) => secret.file);
    for (const [name, service] of Object.entries(services)) {
      const { build, ports = [], volumes = [] } = service;
      t.like(service, { read_only: true, cap_drop: ["ALL"] }, name);
      for (const port of ports) t.is(port.host_ip, "127.0.0.1", name);
      if (build) paths.push(join(build.context, build.dockerfile));
      for (const { type, source } of volumes) if (type === "bind") paths.push(source);
    }
    for (const path of paths) t.true(existsSync(path), path);
    const published = Object.values(services).flatMap(({ ports = [] }) =>
      ports.map((port) => port.published),
    );
    t.deepEqual(published, [...new Set(published)]);
  });

needs(
  "docker-compose",
  hasCompose,
  test,
)("a misspelled field and a missing variable fail the check", async (t) => {
  const check = (field) =>
    read(t, { path: "compose.yaml", text: `name: a\nservices: { a: { image: a, ${field} } }` });
  await t.throwsAsync(check("readonly: true"), { message: /readonly/ });
  await t.throwsAsync(check("hostname: $UNSET"), { message: /UNSET/ });
});

test("no build sees the secrets of any deployment", (t) => {
  const secrets = [
    "keys/n1.key",
    "packages/services/cluster/deploy/.env",
    "packages/servers/etcd/deploy/secrets/members",
  ];
  for (const { path } of dockerfiles.filter((file) => !file.path.endsWith(".md"))) {
    const ignoreFile = readFileSync(join(root, `${path}.dockerignore`), "utf8");
    for (const secret of secrets) t.true(isIgnored(ignoreFile, secret), `${path}: ${secret}`);
    t.false(isIgnored(ignoreFile, "packages/a/src/keys/data.ts"));
  }
});

test("each image has a numeric user, which Kubernetes needs to verify runAsNonRoot", (t) => {
  for (const { path, text } of dockerfiles)
    t.is(instructionsOf(text).findLast(({ keyword }) => keyword === "USER").rest, "1000", path);
});

test("the trial of the images refuses syntax that it would misread", (t) => {
  for (const line of ["ADD a b", "COPY --chown=node a b", 'ENV A="b c"', "CMD node a.js"])
    t.throws(() => instructionsOf(line), { message: /does not understand/ });
  t.throws(() => isIgnored("!keep", "keep"), { message: /does not understand/ });
});
