// The program of each page of the playground. The page's worker runs the protocol, and the player shows the recording.
import { html, nothing, render } from "lit-html";
import { actionsMax, formatLink, type Link, parseLink } from "./link.ts";
import { button } from "./player/inspector.ts";
import { drawPanel } from "./player/panels.ts";
import { Player, type Show } from "./player/player.ts";
import type { Recorded, Reply } from "./run/record.ts";

const worker = new Worker("worker.js");
/** The worker answers in order. */
const waiting: ((reply: Reply) => void)[] = [];
let broken: string | undefined;
worker.addEventListener("message", ({ data }) => waiting.shift()?.(data));
worker.addEventListener("error", ({ message }) => {
  broken = `The simulator has stopped: ${message ?? "its script did not load"}. Reload the page.`;
  for (const answer of waiting.splice(0)) answer({ problem: broken });
});

/** While the worker computes, the old run stands still and the page says so. */
async function record(link: Link): Promise<Recorded> {
  if (broken) throw new Error(broken);
  const status = document.getElementById("computing")!;
  player?.playback.pause();
  status.hidden = false;
  worker.postMessage(link);
  const reply = await new Promise<Reply>((resolve) => waiting.push(resolve));
  status.hidden = true;
  if ("problem" in reply) throw new Error(reply.problem);
  return reply.recorded;
}

const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

let player: Player | undefined;
let current: Recorded | undefined;
/** For each action that the reader can undo, the run and the moment before it. */
let undoable: (Link & { readonly at: number })[] = [];
/** The title of the story that the reader has left by an action. */
let leftStory: string | undefined;
let notice = "";
let queue = Promise.resolve();

/** Runs one change after the other, because each builds on the run before it. */
function change(task: () => Promise<void>): void {
  queue = queue
    .then(() => {
      notice = "";
      return task();
    })
    .catch((error: Error) => {
      notice = error.message;
    })
    .then(drawHead);
}

function hintAt({ recording, story, actions, hint }: Recorded, ms: number): string {
  if (story) return recording.captions[0]!.text;
  if (actions.some(({ at }) => at > ms))
    return "Going back in time keeps the later actions, so a dropped message is dropped again. A new action replaces them.";
  return leftStory
    ? `You have left the story "${leftStory}", and are now in free play. Undo your actions to return to the story.`
    : hint;
}

const showOf = (recorded: Recorded): Show => ({
  recording: recorded.recording,
  topics: recorded.topics,
  hintAt: (ms) => hintAt(recorded, ms),
  controls: {
    commands: recorded.commands,
    faults: recorded.faults,
    faultLevels: recorded.faultLevels,
    setFaults: (faults) => choose({ setup: recorded.setup, seed: recorded.seed, faults }),
    act,
    undo: undoable.length > 0 ? undo : undefined,
  },
});

function linkTo({ digest, story, setup, seed, faults, actions }: Recorded, at?: number): string {
  return formatLink(story ? { story, at } : { digest, setup, seed, faults, at, actions });
}

async function open(link: Link): Promise<void> {
  current = await record(link);
  undoable = [];
  leftStory = undefined;
  const { recording, hidden, digest } = current;
  const show = showOf(current);
  const timeOf = (ms: number): string => `${((ms - current!.recording.from) / 1_000).toFixed(1)} s`;
  player ??= new Player(
    document.getElementById("player")!,
    { topics: "Messages", timeOf, drawPanel, stopsAtCaptions: () => reducedMotion.matches },
    show,
  );
  player.open(show, link.at ?? recording.captions[0]?.at ?? recording.from, hidden);
  if (link.at === undefined && !reducedMotion.matches) player.playback.play();
  if (link.digest !== undefined && link.digest !== digest)
    notice =
      "This run differs from the one that was shared. The link was cut off or changed, or it was made with another version of Coterie.";
}

function choose(link: Link): void {
  change(async () => {
    await open(link);
    history.pushState(null, "", linkTo(current!));
  });
}

/** An action replaces the future: the actions after it, and the rest of a story. */
function act(verb: string, ...args: string[]): void {
  change(async () => {
    const { story, stories, setup, seed, faults, recording } = current!;
    const { playback } = player!;
    const [at, wasPlaying] = [Math.ceil(playback.at), playback.isPlaying];
    const actions = [...current!.actions.filter((action) => action.at <= playback.at), { at, verb, args }];
    if (at >= recording.to) throw new Error("The run has ended. Go back in time to change it.");
    if (actions.length > actionsMax)
      throw new Error(`A run can have at most ${actionsMax} actions. Go back in time to change it.`);
    const before = {
      ...(story ? { story } : { setup, seed, faults, actions: current!.actions }),
      at: playback.at,
    };
    current = await record({ setup, seed, faults, actions });
    undoable = [...undoable, before].slice(-actionsMax);
    leftStory ??= stories.find(({ name }) => name === story)?.title;
    player!.update(showOf(current), at + effectMs);
    if (wasPlaying) playback.play();
    history.replaceState(null, "", linkTo(current, at + effectMs));
  });
}

/** Returns to the run and the moment before the last action. */
function undo(): void {
  change(async () => {
    const before = undoable.at(-1);
    if (before === undefined) return;
    current = await record(before);
    undoable.pop();
    player!.update(showOf(current), before.at);
    history.replaceState(null, "", linkTo(current, Math.ceil(before.at)));
  });
}

/** After an action, the player moves on by this much, so that the node has written the effect to its disk. */
const effectMs = 10;

function share(): void {
  change(async () => {
    history.replaceState(null, "", linkTo(current!, Math.ceil(player!.at)));
    notice = await Promise.resolve()
      .then(() => navigator.clipboard.writeText(location.href))
      .then(
        () => "The link to this moment is copied.",
        () => "The browser's address bar now has the link to this moment. Copy it from there.",
      );
  });
}

function drawHead(): void {
  const { stories = [], story, setup, seed, faults, digest } = current ?? {};
  const chip = (label: string, isCurrent: boolean, link: Link) =>
    html`<button type="button" aria-pressed=${isCurrent} @click=${() => choose(link)}>${label}</button>`;
  const run = html`<div class="stories" role="group" aria-label="Stories">
      ${stories.map(({ name, title }, i) => chip(`${i + 1}. ${title}`, name === story, { story: name }))}
      ${chip("Free play", story === undefined, { setup })}
    </div>
    <div class="run">
      <span class="quiet">Seed ${seed} (fixes all random choices), digest <code id="digest">${digest}</code> (the run's fingerprint)</span>
      ${button("New seed", () => choose({ setup, faults, seed: 1 + Math.floor(Math.random() * 99_999) }))}
      ${button("Copy link", share)}
    </div>`;
  render(
    html`${current ? run : nothing}<p class="notice" role="alert">${notice}</p>`,
    document.getElementById("head")!,
  );
  scrollToChosen();
}

/** On a phone, the list of stories scrolls sideways. */
function scrollToChosen(): void {
  const chosen = document.querySelector<HTMLElement>('.stories [aria-pressed="true"]');
  if (chosen === null) return;
  const list = chosen.parentElement!;
  list.scrollLeft = chosen.offsetLeft - list.offsetLeft - (list.clientWidth - chosen.offsetWidth) / 2;
}

function openAddress(): void {
  change(async () => {
    try {
      await open(parseLink(location.hash));
    } catch (error) {
      await open({});
      throw error;
    }
  });
}

// Fires when the reader turns the phone.
new ResizeObserver(scrollToChosen).observe(document.querySelector("nav")!);
addEventListener("hashchange", openAddress);
openAddress();
