// The program of the page that the simulator's `diagram()` returns.
import { recordingOf } from "./failure.ts";
import { Player } from "./player/player.ts";
import { spaced } from "./player/spaced.ts";

const recording = recordingOf(JSON.parse(document.getElementById("run")!.textContent));
const hint =
  "Step back from the end, or play from the start. All events are evenly spaced. Turn off the channels that do not matter, and open a message to read it.";
const show = { recording, hint };
const options = { topics: "Channels", timeOf: (ms: number) => `${ms.toFixed(2)} ms`, pace: spaced };
new Player(document.getElementById("player")!, options, show).open(show, recording.to);
