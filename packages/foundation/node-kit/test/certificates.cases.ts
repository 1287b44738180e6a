import { execFileSync, spawnSync } from "node:child_process";
import { generateKeyPairSync, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ManualClock, needs, temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { CertificateWatch } from "../src/certificates/index.ts";
import { dayMs } from "../src/certificates/validity.ts";

const withOpenssl = needs("openssl", spawnSync("openssl", ["version"]).status === 0, test);

/** The result issues a certificate, which is valid from now. */
function issuer(t) {
  const cwd = temporaryFolder(t);
  const read = (file) => readFileSync(join(cwd, file), "utf8");
  return (name, days, by) => {
    const signer = by ? ` -CA ${by}.pem -CAkey ${by}.key` : "";
    const args = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days ${days} -subj /CN=${name} -keyout ${name}.key -out ${name}.pem${signer}`;
    execFileSync("openssl", args.split(" "), { cwd, stdio: "pipe" });
    return { cert: read(`${name}.pem`), key: read(`${name}.key`), ca: read(`${by ?? name}.pem`) };
  };
}

function watching(first, { day = 0, isForPeers = true } = {}) {
  const [clock, said, used, start] = [new ManualClock(1_000_000), [], [], Date.now()];
  let files = first;
  clock.wall = () => start + day * dayMs;
  const read = async () => files ?? Promise.reject(new Error("It is missing."));
  const source = { names: { cert: "CERT", key: "KEY", ca: "CA" }, read };
  const watch = new CertificateWatch(first, {
    source,
    clock,
    isForPeers,
    warn: (text) => said.push(text),
    renew: (pems) => used.push(pems),
  });
  /** Returns the new warnings, one on each line. */
  async function on(newDay, newFiles = files, ms = 20_000) {
    [day, files] = [newDay, newFiles];
    await clock.pass(ms);
    return said.splice(0).join("\n");
  }
  return { watch, clock, used, on };
}

withOpenssl("a bad renewal causes one warning, and the earlier certificates stay in use", async (t) => {
  const issue = issuer(t);
  issue("root", 900);
  const [old, next, expired, foreign] = [
    issue("old", 90, "root"),
    issue("next", 200, "root"),
    issue("expired", 1, "root"),
    issue("foreign", 90),
  ];
  const otherType = generateKeyPairSync("ed25519").privateKey.export({ format: "pem", type: "pkcs8" });
  const { watch, clock, used, on } = watching(old);
  t.is(await on(2, { ...old, cert: next.cert }, 5_000), "", "the key may follow at once");
  for (const [files, reason] of [
    [{ ...next, key: old.key }, "does not match"],
    [{ ...next, key: "" }, "KEY cannot be used"],
    [{ ...next, key: otherType }, "does not match"],
    [{ ...next, cert: "" }, "CERT cannot be used"],
    [{ ...next, cert: next.cert + next.ca.slice(0, 200) }, "CERT .* cut off"],
    [{ ...next, ca: next.ca + next.ca.slice(0, 200) }, "CA .* cut off"],
    [{ ...foreign, ca: old.ca }, "No authority in CA"],
    [expired, "expired at"],
    [null, "missing"],
  ])
    t.regex(await on(2, files), new RegExp(`^.*${reason}.* keeps its earlier certificates.$`));
  t.regex(await on(80), /^.*"CN=old" in CERT expires at .*$/);
  t.is(await on(80, next), "");
  t.deepEqual(used, [next]);
  t.deepEqual(watch.metrics(), {
    certificateExpiryTimestampSeconds: Date.parse(new X509Certificate(next.cert).validTo) / 1_000,
    certificateExpiring: 0,
  });
  watch[Symbol.dispose]();
  t.is(clock.alarms.size, 0);
});

for (const short of ["leaf", "middle", "root"])
  withOpenssl(`the expiry of a chain's ${short} is reported weeks ahead, once a day`, async (t) => {
    const issue = issuer(t);
    const [root, middle, leaf] = [["root"], ["middle", "root"], ["leaf", "middle"]].map(([name, by]) =>
      issue(name, name === short ? 90 : 900, by),
    );
    const { watch, on } = watching({ ...leaf, cert: leaf.cert + middle.cert, ca: root.cert });
    const soon = new RegExp(`^.*"CN=${short}".* expires at .*$`);
    t.is(await on(67), "");
    t.regex(await on(68), soon);
    t.is(watch.metrics().certificateExpiring, 1);
    t.is(await on(68.9), "");
    t.regex(await on(89.9), soon);
    t.regex(await on(90.1), /^.* expired at .*$/);
  });

withOpenssl("short lifetimes and authorities that nothing needs cause no constant warnings", async (t) => {
  const issue = issuer(t);
  const [daily, weekly, replaced, long] = [
    issue("daily", 1),
    issue("weekly", 7),
    issue("long", 3),
    issue("long", 900),
  ];
  t.is(await watching(daily).on(0.7), "");
  t.regex(await watching(daily).on(0.8), /expires at/);
  t.regex(await watching(daily, { day: -1 }).on(-1), /not valid before/);
  const { on } = watching(weekly);
  t.regex(await on(0), /^.*expires at.*$/);
  t.is(await on(5), "");
  const bundle = { ...long, ca: daily.cert + replaced.cert + long.cert };
  t.is(await watching(bundle).on(5), "");
  t.is(await watching(bundle, { day: 2, isForPeers: false }).on(5), "");
  t.regex(await watching(bundle, { isForPeers: false }).on(5), /"CN=daily" in CA expired/);
});
