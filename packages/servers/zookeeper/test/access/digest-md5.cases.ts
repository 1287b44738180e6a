import test from "ava";
import { verifyResponse } from "../../src/node/access/digest-md5.ts";

// The example of RFC 2831, section 4.
const nonce = "OA6MG9tEQGm2hh";
const realm = "elwood.innosoft.com";
const answer = `charset=utf-8,username="chris",realm="${realm}",nonce="${nonce}",nc=00000001,cnonce="OA6MHXh6VqTrRk",digest-uri="imap/elwood.innosoft.com",response=d388dad90d4bbd760a152321f2143af7,qop=auth`;

test("a client and the server prove to each other that they know the password", (t) => {
  const proved = verifyResponse(answer, nonce, { chris: "secret" }, realm);
  t.deepEqual(proved, { user: "chris", token: "rspauth=ea40f60335c427b5527b84dbabcdfffd" });
});

test("other passwords, responses to other challenges and other users' names are rejected", (t) => {
  t.is(verifyResponse(answer, nonce, { chris: "other" }, realm), undefined);
  t.is(verifyResponse(answer, nonce, {}, realm), undefined);
  t.is(verifyResponse(answer, "another", { chris: "secret" }, realm), undefined);
  t.is(verifyResponse(`${answer},authzid="super"`, nonce, { chris: "secret" }, realm), undefined);
  t.is(verifyResponse("", nonce, { chris: "secret" }, realm), undefined);
});
