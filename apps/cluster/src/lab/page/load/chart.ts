import uPlot from "uplot";
import type { Fault } from "../../view/view.ts";

interface Line {
  readonly label: string;
  /** The name of a CSS custom property. */
  readonly colour: string;
}

const height = 170;
const font = "12px system-ui, sans-serif";

/** A line chart over time, with marks for faults. */
export class Chart {
  readonly element: HTMLElement = document.createElement("figure");
  readonly #plot: uPlot;
  /** The elements that show each line's value at the pointer, or its latest value. */
  readonly #values: readonly HTMLOutputElement[];
  #faults: readonly Fault[] = [];

  constructor(title: string, lines: readonly Line[]) {
    const caption = document.createElement("figcaption");
    caption.append(title);
    this.#values = lines.map(({ label, colour }) => {
      const value = document.createElement("output");
      const name = document.createElement("span");
      name.style.color = `var(${colour})`;
      name.append("— ", label);
      caption.append(name, value);
      return value;
    });
    this.element.append(caption);
    const axis = {
      stroke: () => this.#colour("--quiet"),
      grid: { stroke: () => this.#colour("--rule"), width: 1 },
      ticks: { show: false },
      font,
    };
    this.#plot = new uPlot(
      {
        width: 300,
        height,
        legend: { show: false },
        cursor: { y: false, points: { size: 6 } },
        scales: { y: { range: (_, __, max) => [0, Math.max(10, (max ?? 0) * 1.1)] } },
        axes: [
          { ...axis, size: 28, space: 70, values: "{HH}:{mm}:{ss}" },
          { ...axis, size: 46 },
        ],
        series: [
          { label: "at", value: "{HH}:{mm}:{ss}" },
          ...lines.map(({ label, colour }) => ({
            label,
            stroke: () => this.#colour(colour),
            width: 2,
            points: { show: false },
          })),
        ],
        hooks: { draw: [() => this.#mark()], setCursor: [() => this.#read()] },
      },
      [[], ...lines.map(() => [])],
      this.element,
    );
    new ResizeObserver(() => this.#plot.setSize({ width: this.element.clientWidth, height })).observe(
      this.element,
    );
  }

  /** Times are in milliseconds. An undefined value makes a gap in the line. */
  show(
    times: readonly number[],
    lines: readonly (readonly (number | undefined)[])[],
    faults: readonly Fault[],
  ): void {
    this.#faults = faults;
    this.#plot.setData([
      times.map((at) => at / 1_000),
      ...lines.map((line) => line.map((value) => value ?? null)),
    ]);
    this.#read();
  }

  #read(): void {
    const { data, cursor } = this.#plot;
    this.#values.forEach((value, i) => {
      const number = data[i + 1]![cursor.idx ?? data[0].length - 1];
      value.textContent = typeof number === "number" ? Math.round(number).toLocaleString("en") : "–";
    });
  }

  /** The current value of a custom property. A canvas cannot use the property itself, which depends on light or dark mode. */
  #colour(name: string): string {
    this.element.style.color = `var(${name})`;
    const { color } = getComputedStyle(this.element);
    this.element.style.color = "";
    return color;
  }

  #mark(): void {
    const { ctx, bbox } = this.#plot;
    const { devicePixelRatio: ratio } = window;
    ctx.save();
    ctx.beginPath();
    ctx.rect(bbox.left, bbox.top, bbox.width, bbox.height);
    ctx.clip();
    ctx.strokeStyle = this.#colour("--bad");
    ctx.fillStyle = ctx.strokeStyle;
    ctx.font = `${11 * ratio}px system-ui, sans-serif`;
    ctx.textAlign = "left";
    ctx.textBaseline = "alphabetic";
    ctx.setLineDash([3 * ratio, 3 * ratio]);
    /** Where the last label of each row ends. A fault gets no label if no row has room for it. */
    const ends = [0, 0, 0];
    for (const { at, what } of this.#faults) {
      const x = Math.round(this.#plot.valToPos(at / 1_000, "x", true));
      if (x < bbox.left) continue;
      ctx.beginPath();
      ctx.moveTo(x, bbox.top);
      ctx.lineTo(x, bbox.top + bbox.height);
      ctx.stroke();
      const row = ends.findIndex((end) => end <= x);
      if (row < 0) continue;
      ctx.fillText(what, x + 4 * ratio, bbox.top + (12 + row * 13) * ratio);
      ends[row] = x + 8 * ratio + ctx.measureText(what).width;
    }
    ctx.restore();
  }
}
