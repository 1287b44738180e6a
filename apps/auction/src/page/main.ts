import { connectObjects } from "@coterie/objects/client";
import { html, render } from "lit-html";
import type { definitions, Lot } from "../auction.ts";

declare const ADDRESSES: string[];
const query = new URLSearchParams(location.search);
const name = query.get("room") || "Antiques";
sessionStorage.guest ??= `Guest ${Math.ceil(Math.random() * 999)}`;
const user: string = query.get("user") || sessionStorage.guest;
let lots: Lot[] = [];
let problem = "";

const room = connectObjects<typeof definitions>(ADDRESSES, { token: user }).open("room", name, {
  load: "lots",
  onLoad: show,
  onMessage: show,
  onPresence: () => show(),
  onStatus: () => show(),
});
setInterval(show, 250);

/** Handles a form, and shows why the room has refused it. */
const submit = (call: (field: (name: string) => string) => Promise<void>) => async (event: SubmitEvent) => {
  event.preventDefault();
  const form = event.target as HTMLFormElement;
  const fields = new FormData(form);
  form.reset();
  problem = await call((name) => String(fields.get(name))).then(
    () => "",
    (error) => error.message,
  );
};

const offer = submit((field) =>
  room.call("offer", { title: field("title"), seconds: Number(field("seconds")) }),
);
const offerForm = html`<form class="card" @submit=${offer}><h2>Offer a lot</h2>
  <label>Title <input name="title" required maxlength="60" placeholder="A grandfather clock"></label>
  <label>Seconds <input name="seconds" type="number" value="30" min="1" max="600" required></label>
  <button>Start the auction</button></form>`;

function openLot({ number, title, endsAt, bids }: Lot) {
  const bid = submit((field) => room.call("bid", { number, amount: Number(field("amount")) }));
  return html`<form class="card" @submit=${bid}>
    <h2>${title} <time>${Math.max(0, Math.ceil((endsAt - Date.now()) / 1_000))} s left</time></h2>
    <ol>${bids.map(({ user, amount }) => html`<li><b>$${amount}</b> ${user}</li>`)}</ol>
    <label>Your bid in $ <input name="amount" type="number" min="1" required></label><button>Bid</button></form>`;
}

function closedLot({ number, title, status, bids: [winner] }: Lot) {
  const pay = html`<form @submit=${submit(() => room.call("pay", number))}><button>Pay</button></form>`;
  return html`<div class="card row"><b>${title}</b> ${winner && `${winner.user}, $${winner.amount}`}
    <span class="tag ${status}">${status === "due" ? "awaiting payment" : status}</span>
    ${status === "due" && winner?.user === user ? pay : ""}</div>`;
}

function show(latest = lots): void {
  lots = latest;
  const page = html`<header class="row"><h1>${name}</h1><span class="tag ${room.status}">${room.status}</span></header>
    <p id="presence">In this room: ${room.presence.join(", ")}</p>
    ${lots[0]?.status === "open" ? openLot(lots[0]) : offerForm}
    <p role="alert">${room.status === "closed" ? room.error?.message : problem}</p>
    ${lots.filter(({ status }) => status !== "open").map(closedLot)}
    <form><label>Room <input name="room" value=${name}></label>
      <label>Your name <input name="user" value=${user} maxlength="20"></label><button>Switch</button></form>`;
  render(page, document.body);
}
