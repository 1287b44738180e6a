import { find, main } from "./dom.ts";

type Sample = readonly [at: number, count: number];

const samplesMax = 60;
const trends = new Map<string | undefined, readonly Sample[]>();

/** Draws the recent values of each figure. For a total, draws its rate. */
export function drawTrends(): void {
  for (const figure of main.querySelectorAll<HTMLElement>(".figure")) {
    const { key, value, total } = figure.dataset;
    const sample: Sample = [performance.now(), Number(value)];
    const samples = value === "" ? [] : [...(trends.get(key) ?? []), sample].slice(-samplesMax);
    trends.set(key, samples);
    const rate = ([at, count]: Sample, i: number): number =>
      Math.max(0, (1_000 * (count - samples[i]![1])) / (at - samples[i]![0]));
    const values = total === undefined ? samples.map(([, count]) => count) : samples.slice(1).map(rate);
    const top = Math.max(...values);
    const points = values.map((one, i) => [
      (100 * i) / Math.max(values.length - 1, 1),
      20 - (20 * one) / top,
    ]);
    let html = "";
    if (values.some((one) => one !== top))
      html += `<svg viewBox="0 0 100 20" preserveAspectRatio="none"><polyline vector-effect="non-scaling-stroke" points="${points.join(" ")}"/></svg>`;
    if (total !== undefined && top > 0)
      html += `<small>${Number(values.at(-1)!.toPrecision(2))} per s</small>`;
    find(figure, ".trend").innerHTML = html;
  }
}
