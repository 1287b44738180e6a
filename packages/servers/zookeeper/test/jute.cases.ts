import { seededRandom } from "@coterie/host";
import test from "ava";
import { JuteReader } from "../src/jute/reader.ts";
import { JuteWriter } from "../src/jute/writer.ts";

test("texts of any length and alphabet are UTF-8, also when they repeat", (t) => {
  const random = seededRandom(1);
  const letters = ["a", "b", "/", "\0", "é", "Ã", "©", "š", "😀"];
  const texts = Array.from({ length: 5_000 }, (_, i) =>
    Array.from({ length: i % 10 === 0 ? i % 45 : i % 5 }, () => letters[random.between(0, 8)]).join(""),
  );
  const [ours, plain] = [new JuteWriter(1), new JuteWriter()];
  for (const text of texts) {
    ours.text(text);
    plain.buffer(Buffer.from(text));
  }
  t.is(Buffer.compare(ours.finish(), plain.finish()), 0);
  const reader = new JuteReader(plain.finish());
  t.deepEqual(
    texts.map(() => reader.text()),
    texts,
  );
});
