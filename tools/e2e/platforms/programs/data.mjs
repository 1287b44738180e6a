// The packages that use neither network nor disk.
import assert from "node:assert/strict";
import { checkLinearizable, createRecorder, kv } from "@coterie/checker";
import { compare, createVectorClock, decodeVersionVector, encodeVersionVector } from "@coterie/clocks";
import { createText } from "@coterie/crdt";
import { HashRing } from "@coterie/hashing";

const [ann, bob] = ["ann", "bob"].map((replica) => createText({ replica }));
ann.insert(0, "Grüße 🌍");
bob.apply(ann.takeUpdate());
ann.insert(0, "¡");
bob.insert(8, "!");
ann.apply(bob.takeUpdate());
bob.apply(ann.updateSince(bob.version()));
assert.deepEqual([ann.toString(), bob.toString()], ["¡Grüße 🌍!", "¡Grüße 🌍!"]);

const [left, right] = ["left", "right"].map((id) => createVectorClock(id));
const sent = left.send();
assert.equal(compare(sent, right.send()), "concurrent");
right.receive(decodeVersionVector(encodeVersionVector(sent)));
assert.equal(compare(sent, right.send()), "before");

// Every runtime must place keys on the same nodes.
const ring = new HashRing(["a", "b", "c"]);
assert.equal(Array.from({ length: 16 }, (_, key) => ring.owner(`ключ ${key}`)).join(""), "bacbbcbcccccabcb");

const recorder = createRecorder();
recorder.invoke("one", 0, { op: "put", key: "x", value: 1 }).ok(5, null);
assert.equal(checkLinearizable(recorder.history(), kv).verdict, "linearizable");
recorder.invoke("two", 6, { op: "get", key: "x" }).ok(9, null);
assert.equal(checkLinearizable(recorder.history(), kv).verdict, "illegal");
