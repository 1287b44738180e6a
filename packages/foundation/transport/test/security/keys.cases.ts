import { channelId } from "@coterie/node-kit/wire";
import { generateKeys, keysFromSecret, keysFromSecrets } from "@coterie/transport";
import test from "ava";
import { zmqSettings } from "../../src/options.ts";
import { fromZ85, keyOf, toZ85 } from "../../src/security/keys.ts";
import { Proofs } from "../../src/security/proof.ts";
import { strayPartOf, whyGuessable } from "../../src/security/secret-flaws.ts";

test("keys are encoded as in ZeroMQ's RFC 32", (t) => {
  const bytes = Buffer.of(0x86, 0x4f, 0xd2, 0x6f, 0xb5, 0x59, 0xf7, 0x5b);
  t.is(toZ85(bytes), "HelloWorld");
  t.deepEqual(fromZ85("HelloWorld"), bytes);
  t.deepEqual(fromZ85(toZ85(Buffer.alloc(8, 0xff))), Buffer.alloc(8, 0xff));
});

test("keys, proofs and ids of channels are those that the wire format prescribes", (t) => {
  const keys = keysFromSecret("3f9a1c7e5b2d4860");
  t.is(keys.publicKey, "?Y#ajfE*6dZJ+!Zxg4KWEb$$dccppv*3q9lUCc[I");
  t.is(keyOf(keys, "anyone"), keys.publicKey);
  t.is(
    Buffer.from(new Proofs(keys).of(keys.publicKey, "route", Uint8Array.of(1))).toString("hex"),
    "d8c9524fe03ce1dd7dcb70b1c31ff400aee4417751e1bd0223a7ef332979939b",
  );
  t.is(channelId("é"), 513_665_217);
});

test("a node's own key comes before the key of all others", (t) => {
  const security = { ...generateKeys(), peers: new Map(Object.entries({ "*": "shared", b: "own" })) };
  t.deepEqual([keyOf(security, "b"), keyOf(security, "c")], ["own", "shared"]);
});

test("a short secret is refused, and the flaws of others are named", (t) => {
  for (const secret of ["x".repeat(15), undefined])
    t.throws(() => keysFromSecret(secret), { code: "ERR_INVALID_OPTION" });
  for (const [secret, flaw] of [
    ["please-CHANGE_ME-now", /placeholder/],
    ['"<the cluster secret>"', /placeholder/],
    ["$(openssl rand -hex 32)", /variable/],
    ["$CLUSTER_KEY # from the vault", /variable/],
    ["$COTERIE_SECRET_V2", /variable/],
    ["$K8S_CLUSTER_SECRET", /variable/],
    ["%COTERIE_SECRET_2%", /variable/],
    ["$env:COTERIE_SECRET", /variable/],
    ["openssl rand -hex 32", /command/],
    ["/run/secrets/cluster", /path/],
    ["/home/app/coterie.secret", /path/],
    ["/opt/app/secret.txt", /path/],
    ["/srv/app/secret.txt", /path/],
    ["C:\\secrets\\coterie.txt", /path/],
    ["changemechangeme", /placeholder/],
    ["0000000000000000", /placeholder/],
    ["[object Promise]", /promise/],
    // biome-ignore lint/suspicious/noTemplateCurlyInString: the variable was not expanded.
    ["prod-${COTERIE_SECRET}", /variable/],
    ["#{COTERIE_SECRET}#", /variable/],
    ["__COTERIE_SECRET__", /variable/],
    ["op://prod/coterie/secret", /reference/],
    ["arn:aws:secretsmanager:eu-west-1:123456789012:secret:app", /reference/],
    ["@Microsoft.KeyVault(VaultName=prod;SecretName=app)", /reference/],
    ["vault:secret/data/app#key", /reference/],
    ["process.env.COTERIE_SECRET", /reference/],
    ["exchange-mesh-3f9a1c7e5b2d4860", /^none$/],
    ["exchangeMessages-3f9a1c7e5b2d4860", /^none$/],
    ["replacement-walrus-change-meadow-93", /^none$/],
    ["coterie/31415926535897932384626433abcdef", /^none$/],
    ["./config/mesh-key.bin", /path/],
    ["~/secrets/prod+eu (1).txt", /path/],
    ["`cat /srv/mesh.bin`", /command/],
    ["./iDV027jkw{bmAbE[p2J:+CqlA!{aM", /^none$/],
    ["`-<~d}R5Cv]dhk(LZosXzWOiuCJe[D*`", /^none$/],
    ["/opt/Zk3x/9fQ2mVb7LwT0aHs1", /^none$/],
    ["coterie-q8Zr3/Lk0vXw9TbA1mYc7HdE5uJn2PsG", /^none$/],
    ["$K8Q2_ZX7M4TPW9RB", /^none$/],
    ["%k8Q2zX7m4TpW9rB%", /^none$/],
    ["secret-walrus-cluster-anvil-93", /^none$/],
    ["a\0b\0", /UTF-16/],
    ["3f9a1c7e\n", /white space/],
    ["3f9a\n1c7e", /several lines/],
    ["3f9a1c7e # ours", /comment/],
    ["/$3f9a#1c%7e5b%", /^none$/],
  ])
    t.regex(whyGuessable(secret) ?? strayPartOf(secret) ?? "none", flaw);
});

test("a secret that others can guess is refused, unless only this machine can connect", (t) => {
  const both = keysFromSecrets(["3f9a1c7e5b2d4860", "$COTERIE_OLD_SECRET"]);
  const only = (keys) => ({ ...keys, peers: new Map([["*", keys.publicKey]]), shared: [keys] });
  const [random, guessable] = both.shared.map(only);
  const check = (security, listen) => () => zmqSettings({ id: "a", listen, security });
  for (const [security, message] of [
    [guessable, /The secret is a variable/],
    [both, /A previous secret is a variable/],
  ]) {
    t.throws(check(security, "tcp://192.0.2.1:7101"), { code: "ERR_INVALID_OPTION", message });
    t.notThrows(check(security, "tcp://127.0.0.1:7101"));
  }
  t.notThrows(check(random, "tcp://192.0.2.1:7101"));
});
