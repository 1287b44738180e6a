import test from "ava";
import { openingOf, recordingOf } from "../src/failure.ts";
import { spaced } from "../src/player/spaced.ts";
import { frameAt } from "../src/recording.ts";
import { failure } from "./failing-suite.ts";

test.serial(
  "the player reads the page of a failing simulation: its channels, calls and violation [slow]",
  async (t) => {
    const report = await failure();
    const html = await report.diagram();
    t.false(html.includes("<naive>") || html.includes("<b>bold"));
    const run = JSON.parse(/id="run">(.*?)<\/script>/s.exec(html)![1]!);
    const recording = recordingOf(run);
    t.deepEqual([...new Set(recording.messages.map(({ topic }) => topic))].sort(), ["chatter", "writes"]);
    t.is(JSON.parse(recording.messages.find(({ topic }) => topic === "writes")!.body).note.length, 220);
    t.regex(
      recording.captions.map(({ text }) => text).join("\n"),
      /is called by client .*"put"[\s\S]*finds the violation here/,
    );
    t.is(openingOf(run), report.history.at(-1)!.completedAt);
    t.like(frameAt(recording, recording.to).verdict, {
      ok: false,
      text: `history: ${report.violation!.message}`,
    });

    // Each message gets time to be seen, and the player can tell the true time of each event.
    const paced = spaced(recording);
    for (const [i, { sentAt, endAt }] of paced.recording.messages.entries()) {
      t.true(endAt - sentAt >= 300);
      t.is(paced.toRun(sentAt), recording.messages[i]!.sentAt);
    }
  },
);
