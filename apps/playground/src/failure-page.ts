// The program of the page that the simulator's `diagram()` returns.
import { openingOf, recordingOf, type SavedRun } from "./failure.ts";
import { Player } from "./player/player.ts";
import { spaced } from "./player/spaced.ts";

const run: SavedRun = JSON.parse(document.getElementById("run")!.textContent);
const recording = recordingOf(run);
const show = {
  recording,
  hintAt: () =>
    "Play or step from here. Turn off the channels that do not matter, and open a message to read it.",
};
const options = {
  topics: "Channels",
  timeOf: (ms: number) => `${ms.toFixed(2)} ms`,
  pace: spaced,
  stopsAtCaptions: () => true,
};
new Player(document.getElementById("player")!, options, show).open(show, openingOf(run));
