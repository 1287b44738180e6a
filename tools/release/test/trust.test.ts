// Runs the real npm and pnpm against a registry on loopback that knows only trusted publishing.
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { needs } from "@coterie/test-support";
import test from "ava";
import { run } from "../command.ts";
import { introduce } from "../introduce.ts";
import { workspace } from "../packages.ts";
import { canTrust, checkNpm, publisherIn, trust } from "../trust.ts";

const publisher = publisherIn("https://github.com/owner/coterie");
const withNpm = needs(
  "npm trust",
  canTrust(await run("npm", ["--version", "--loglevel=error"], { cwd: tmpdir() })),
  test,
);

/** `answer` returns a status, a body and perhaps headers. */
async function registry(t, answer, { token = "" } = {}) {
  const server = createServer(async (request, response) => {
    const { method, url, headers } = request;
    const [status, body, more] = answer({
      method,
      url: decodeURIComponent(url),
      headers,
      body: await text(request),
    });
    response.writeHead(status, { "content-type": "application/json", ...more }).end(JSON.stringify(body));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const cwd = await mkdtemp(join(tmpdir(), "coterie-trust-"));
  t.teardown(() => Promise.all([server[Symbol.asyncDispose](), rm(cwd, { recursive: true })]));
  const host = `127.0.0.1:${server.address().port}`;
  const url = `http://${host}/`;
  const file = join(cwd, ".npmrc");
  const login = token && `//${host}/:_authToken=${token}\n`;
  await writeFile(file, `registry=${url}\n@coterie:registry=${url}\nupdate-notifier=false\n${login}`);
  const env = {
    NPM_CONFIG_USERCONFIG: file,
    NPM_CONFIG_REGISTRY: url,
    PNPM_CONFIG_NPMRC_AUTH_FILE: file,
    PNPM_CONFIG_REGISTRY: url,
  };
  return { url, cwd, env };
}

const manifest = { name: "@coterie/raft", version: "0.3.0" };
const claims = { repository: "owner/coterie", workflow_ref: { file: "release.yml" }, environment: "npm" };
const registration = { type: "github", claims, permissions: ["createPackage"] };

/** A registry in which the package has the version `latest` and a trusted publisher, or does not exist. */
async function registryWith(t, latest) {
  const changes = [];
  const answer = ({ method, url, body }) => {
    if (method === "PUT") changes.push(["publish", ...Object.keys(JSON.parse(body).versions)]);
    if (method === "POST") changes.push(["trust", ...JSON.parse(body)]);
    if (method === "DELETE") changes.push(["revoke", url.split("/").at(-1)]);
    if (url.startsWith("/-/package/@coterie/raft/trust"))
      return [200, latest || method === "POST" ? [{ id: "earlier", ...registration }] : []];
    if (!latest) return [method === "PUT" ? 200 : 404, {}];
    const versions = { [latest.version]: { ...manifest, dist: {}, ...latest } };
    return [200, { name: manifest.name, "dist-tags": { latest: latest.version }, versions }];
  };
  return { changes, npm: await registry(t, answer, { token: "owner" }) };
}

for (const [title, latest, outcome, expected] of [
  [
    "a new package leaves its first real version to the workflow",
    undefined,
    "registered",
    [
      ["publish", "0.0.0"],
      ["trust", registration],
    ],
  ],
  [
    "a publisher that may have expired is registered again",
    { version: "0.0.0" },
    "registered",
    [
      ["revoke", "earlier"],
      ["trust", registration],
    ],
  ],
  [
    "a publisher that has published stays",
    { version: "0.2.0", dist: { attestations: { provenance: {} } } },
    "established",
    [],
  ],
  ["no publisher is registered while it has nothing to publish", { version: "0.3.0" }, "postponed", []],
])
  withNpm(`${title} [slow]`, async (t) => {
    const { npm, changes } = await registryWith(t, latest);
    t.is(await introduce(manifest, publisher, npm), outcome);
    t.deepEqual(changes, expected);
  });

withNpm("a package keeps another publisher", async (t) => {
  const { npm, changes } = await registryWith(t, { version: "0.0.0" });
  await t.throwsAsync(trust(manifest.name, { ...publisher, repository: "other/coterie" }, npm), {
    message: /npm trust revoke @coterie\/raft --id earlier/,
  });
  t.deepEqual(changes, []);
});

withNpm("the owner learns of a missing login or second factor [slow]", async (t) => {
  await t.throwsAsync(checkNpm(await registry(t, () => [401, {}])), { message: /run `npm login`/ });
  const npm = await registry(t, () => [401, {}, { "www-authenticate": "OTP" }], { token: "owner" });
  await t.throwsAsync(trust("coterie", publisher, npm), { message: /skip the second factor/ });
});

test("only a new npm and a repository on GitHub can be used", (t) => {
  t.deepEqual(["11.9.0", "11.15.0\n", "12.0.0"].map(canTrust), [false, true, true]);
  t.throws(() => publisherIn("https://example.invalid/owner/coterie"), {
    message: /only workflows on github/,
  });
});

test("the trusted workflow exists, and has no token", async (t) => {
  const workflow = await readFile(join(workspace, ".github/workflows", publisher.file), "utf8");
  t.true(workflow.includes(`environment: ${publisher.environment}\n`));
  t.regex(workflow, /^ {2}workflow_dispatch:/m);
  t.notRegex(workflow, /secrets\./);
});

test("in a workflow, pnpm exchanges GitHub's identity for the right to publish a tarball", async (t) => {
  // A private repository gets no provenance, for which pnpm would contact Sigstore.
  const identity = `e30.${Buffer.from('{"repository_visibility":"private"}').toString("base64url")}.e30`;
  const published = [];
  const { url, cwd, env } = await registry(t, ({ method, url, headers: { authorization } }) => {
    if (url.startsWith("/identity") && authorization === "Bearer job") return [200, { value: identity }];
    if (
      url === "/-/npm/v1/oidc/token/exchange/package/@coterie/example" &&
      authorization === `Bearer ${identity}`
    )
      return [201, { token: "exchanged" }];
    if (method !== "PUT") return [404, {}];
    published.push([url, authorization]);
    return [200, {}];
  });
  await writeFile(join(cwd, "package.json"), JSON.stringify({ name: "@coterie/example", version: "1.0.0" }));
  await run("pnpm", ["pack", "--out", "example.tgz"], { cwd, env });
  const job = {
    GITHUB_ACTIONS: "true",
    ACTIONS_ID_TOKEN_REQUEST_URL: `${url}identity`,
    ACTIONS_ID_TOKEN_REQUEST_TOKEN: "job",
    PNPM_CONFIG_PROVENANCE: "false",
  };
  await run("pnpm", ["publish", "example.tgz", "--access", "public", "--no-git-checks"], {
    cwd,
    env: { ...env, ...job },
  });
  t.deepEqual(published, [["/@coterie/example", "Bearer exchanged"]]);
});
