import { html, nothing, type TemplateResult } from "lit-html";
import type { NodeView, View } from "../../view/view.ts";
import { button, headings } from "../actions.ts";
import { consensusOf, leaderOf, listed, roleOf, terms, termWords } from "../words.ts";

/** A node's health according to the other nodes. If they disagree, shows the worst state. */
function health(view: View, { id }: NodeView): { readonly state: string; readonly words: string } {
  const others = view.nodes.filter(({ id: other, report }) => other !== id && report);
  const saying = (state: string): string[] =>
    others.flatMap(({ id: by, report }) => (report!.health[id] === state ? [by] : []));
  const by = (names: readonly string[]): string =>
    names.length === others.length ? "" : ` by ${listed(names)}`;
  const [failed, suspected, left, alive] = ["failed", "suspect", "left", "alive"].map(saying);
  if (failed!.length > 0) return { state: "failed", words: `failed${by(failed!)}` };
  if (suspected!.length > 0) return { state: "suspect", words: `suspected${by(suspected!)}` };
  if (left!.length > 0) return { state: "left", words: "has left" };
  if (alive!.length === 0) return { state: "unknown", words: "unknown" };
  return {
    state: "alive",
    words: `alive${alive!.length === others.length ? "" : ` according to ${listed(alive!)}`}`,
  };
}

function position({ report }: NodeView, reached: number, role: string): TemplateResult {
  if (report === undefined) return html`<span class="quiet">${role === "starting" ? "" : "no answer"}</span>`;
  const behind = reached - report.appliedIndex;
  return html`<span class="unit">committed </span><span class="number">${report.commitIndex.toLocaleString("en")}</span>
    ${behind > 0 ? html`<small class="quiet">${behind.toLocaleString("en")} behind</small>` : nothing}`;
}

/** Each button has the same place in every state, so that "Kill" never appears under a pointer that aims at "Start". */
function buttons({ lab }: View, { id }: NodeView): TemplateResult {
  const process = lab!.processes[id];
  const one = (words: string, verb: string, isPossible = true): TemplateResult =>
    button(words, isPossible ? `${verb}/${id}` : undefined, `${words} ${id}`);
  const isDown = process === "down";
  const peers = Object.keys(lab!.processes).length - 1;
  const isOff = peers > 0 && lab!.cuts.filter(([from]) => from === id).length === peers;
  const links = isOff
    ? button("Heal", `heal/${id}`, `Heal the links of ${id}`)
    : one("Cut off", "cut", peers > 0);
  const question = `Remove ${id} from the cluster for good? Edits of the shared text that only ${id} has may be lost.`;
  return html`${one("Kill", "kill", !isDown)}
  ${process === "paused" ? one("Resume", "resume") : one("Pause", "pause", process === "running")}
  ${one(isDown ? "Start" : "Restart", "restart", process !== "starting")}
  ${isDown ? button("Remove", `remove/${id}`, `Remove ${id}`, question) : links}`;
}

function row(view: View, node: NodeView, reached: number, leader: string | undefined): TemplateResult {
  const role = roleOf(view, node);
  const { report } = node;
  // The other nodes still report the failure of a node's previous process.
  const { state, words } = role === "starting" ? { state: "unknown", words: "" } : health(view, node);
  return html`<tr class=${node.id === leader ? "leads" : ""}>
    <th scope="row">${node.id}</th>
    <td><span class="badge ${role}">${role}</span></td>
    <td class="number">${
      report
        ? html`<span class="unit">${terms[report.consensus]} </span>${termWords(report.term, report.consensus)}`
        : nothing
    }</td>
    <td>${position(node, reached, role)}</td>
    <td class="health ${state}">${words}</td>
    <td class="sockets">${report?.sockets ? html`<span class="unit">sockets </span>${report.sockets}` : nothing}</td>
    ${view.lab ? html`<td class="buttons">${buttons(view, node)}</td>` : nothing}
  </tr>`;
}

/** The members as a table. A node is up to date if it has applied the log up to index `reached`. */
export function members(view: View, reached: number): TemplateResult {
  const leader = leaderOf(view)?.id;
  return html`<table class="members">
    ${headings("node", "role", terms[consensusOf(view)], "committed", "gossip", "sockets", ...(view.lab ? ["faults"] : []))}
    <tbody>
      ${view.nodes.map((node) => row(view, node, reached, leader))}
    </tbody>
  </table>`;
}
