// SPDX-License-Identifier: Apache-2.0
// The console's frame: navigation, the shared mesh snapshot and problems, and the current view.
import { AlertsView } from "./alerts/view.js";
import { read } from "./api/client.js";
import { DriftView } from "./drift/view.js";
import { EventsView } from "./events/view.js";
import { JobsView } from "./jobs/view.js";
import { restoreSignIn, signOut } from "./keys/sign-in.js";
import { currentKeys, useKeys } from "./keys/store.js";
import { KeysView, ReadOnlyNotice, SignInCard, SignInView } from "./keys/view.js";
import { MachinesView } from "./machines/view.js";
import { useMesh } from "./mesh/paging.js";
import { parseMesh } from "./mesh/snapshot.js";
import { MeshView } from "./mesh/view.js";
import { ModelsView } from "./models/view.js";
import { ProblemBanner, readProblems } from "./overview/problems.js";
import { OverviewView } from "./overview/view.js";
import { PipelinesView } from "./pipelines/view.js";
import { PolicyView } from "./policy/view.js";
import { RolloutsView } from "./rollouts/view.js";
import { SitesView } from "./sites/view.js";
import { TryView } from "./try/view.js";
import { Navigation } from "./ui/navigation.js";
import { Polled } from "./ui/page.js";
import { html, render, useEffect, useErrorBoundary, useLayoutEffect, useRef, useState } from "./ui/preact.js";
import { MEDIUM_POLL_MILLIS, usePoll } from "./ui/requests.js";
import { link, useRoute } from "./ui/route.js";
import { ThemeButton } from "./ui/theme.js";
import { Notices, Problem } from "./ui/widgets.js";
import { UpgradeView } from "./upgrade/view.js";
import { WhyView } from "./why/view.js";

/** Listing jobs may ask other nodes, and the set of views rarely changes. */
const USE_POLL_MILLIS = 60_000;

/** A view with `needs` is in the bar only if the mesh has one of those things. */
const VIEWS = [
  { name: "sites", title: "Sites", View: SitesView, needs: ["sites"] },
  { name: "machines", title: "Machines", View: MachinesView },
  { name: "try", title: "Try it", View: TryView },
  { name: "models", title: "Models", View: ModelsView },
  { name: "keys", title: "Keys", View: KeysView },
  { name: "overview", title: "Overview", View: OverviewView, needs: ["nodes"] },
  { name: "mesh", title: "Mesh", View: MeshView, needs: ["sites"] },
  { name: "events", title: "Events", View: EventsView, needs: ["sites"] },
  { name: "why", title: "Why", View: WhyView, needs: ["sites", "Route"] },
  { name: "policy", title: "Policy", View: PolicyView, needs: ["sites", "Route", "Model"] },
  { name: "rollouts", title: "Rollouts", View: RolloutsView, needs: ["Rollout"] },
  { name: "upgrade", title: "Upgrade", View: UpgradeView, needs: ["Upgrade"] },
  { name: "pipelines", title: "Pipelines", View: PipelinesView, needs: ["Pipeline"] },
  { name: "jobs", title: "Jobs", View: JobsView, needs: ["jobs"] },
  { name: "alerts", title: "Alerts", View: AlertsView, needs: ["Alert", "Receiver", "Silence"] },
  { name: "drift", title: "Drift", View: DriftView, needs: ["drift"] },
];
const SIGN_IN = { name: "sign-in", title: "Sign in", View: SignInView };

/** The first page until the mesh is known. */
const WAITING = {
  name: "",
  title: "Console",
  View: ({ mesh }) => html`
    <${Polled} poll=${mesh} show=${() => null} />
  `,
};

/** These views work for somebody who may not read the mesh. */
const WITHOUT_READING = [KeysView, SignInView, TryView];
const LISTING_PROBLEMS = [MachinesView, OverviewView, SitesView];

const hasSeveralSites = ({ sites }) => sites.length > 1;

async function readUses() {
  const [{ kinds }, { jobs }] = await Promise.all([
    read("admin/v1/console"),
    read("admin/v1/jobs").catch(() => ({ jobs: [] })),
  ]);
  return jobs.length > 0 ? [...kinds, "jobs"] : kinds;
}

/** Gives each view its place in the navigation. */
function usePlacedViews(mesh, problems) {
  const uses = new Set(usePoll(readUses, null, USE_POLL_MILLIS).data).add("nodes");
  if (mesh && hasSeveralSites(mesh)) uses.add("sites");
  if (problems?.problems.some(({ kind }) => kind === "drift")) uses.add("drift");
  if (problems?.problems.some(({ kind }) => kind.startsWith("upgrade-"))) uses.add("Upgrade");
  const placeOf = (needs) => (!needs ? "main" : needs.some((need) => uses.has(need)) ? "used" : "unused");
  return VIEWS.map((view) => ({ ...view, place: placeOf(view.needs) }));
}

/** A fleet opens with its sites, and a small mesh with its machines. */
function viewNamed(name, mesh) {
  const first = mesh && (hasSeveralSites(mesh) ? "sites" : "machines");
  const find = (wanted) => [...VIEWS, SIGN_IN].find((view) => view.name === wanted);
  return find(name) ?? find(first) ?? WAITING;
}

/** Reads the mesh. If the node refuses the sign-in, drops that and tells `onEnded` why. */
async function readMesh(query, onEnded) {
  const { operator } = currentKeys();
  try {
    return parseMesh(await read("admin/v1/mesh", { query }));
  } catch (error) {
    if (error.status === 403 && operator && operator === currentKeys().operator) {
      onEnded(`The sign-in has ended. The node says: ${error.message}`);
      await signOut();
    }
    throw error;
  }
}

function Console() {
  const { view, parameters } = useRoute();
  const { operator, viewer, client } = useKeys();
  const [ended, setEnded] = useState();
  const mesh = useMesh((query) => readMesh(query, setEnded), view, parameters);
  const problems = usePoll(readProblems, null, MEDIUM_POLL_MILLIS);
  // The problems must not lag behind a node that the same page shows as dead.
  const unwell = mesh.data?.nodes.filter(({ up }) => !up).length ?? 0;
  useEffect(() => {
    if (problems.data) problems.refresh();
  }, [unwell]);
  const views = usePlacedViews(mesh.data, problems.data);
  // A phone with a client's key may only chat.
  const current = viewNamed(view || (client && mesh.error?.needsKey ? "try" : ""), mesh.data);
  useEffect(() => {
    document.title = `${current.title} · Rhizome`;
  }, [current]);
  // After a change of the view, the keyboard goes on at its start.
  const main = useRef();
  const shown = useRef(view);
  useLayoutEffect(() => {
    if (shown.current !== view) main.current.focus({ preventScroll: true });
    shown.current = view;
  }, [view]);
  useEffect(() => {
    if (operator) setEnded(null);
  }, [operator]);
  const locked = mesh.error?.needsKey && !WITHOUT_READING.includes(current.View);
  return html`
    <header class="top">
      <span class="brand">
        <img src="console/icon.svg" alt="" />
        Rhizome
      </span>
      <${Navigation} views=${views} current=${current.name} />
      <span class="row">
        <a class=${operator ? "badge good" : ""} href=${link("keys")}>${operator ? "signed in" : "Sign in"}</a>
        <a href="docs">API</a>
        <${ThemeButton} />
      </span>
    </header>
    <main ref=${main} tabindex="-1">
      <${ReadOnlyNotice} />
      <${Notices} texts=${ended && !operator ? [ended] : []} />
      ${
        (parameters.problem || !LISTING_PROBLEMS.includes(current.View)) &&
        html`
          <${ProblemBanner} poll=${problems} />
        `
      }
      <${Problem} error=${locked && (operator || viewer) && { message: mesh.error.message }} />
      <${ErrorBoundary} key=${current.name}>
        <${locked ? SignInCard : current.View} mesh=${mesh} problems=${problems} parameters=${parameters} />
      <//>
    </main>
  `;
}

/** Keeps the navigation usable if a view fails to render. */
function ErrorBoundary({ children }) {
  const [error] = useErrorBoundary((cause) => reportError(cause));
  return error
    ? html`
        <${Problem} error=${error} />
      `
    : children;
}

await restoreSignIn();
render(
  html`
    <${Console} />
  `,
  document.getElementById("console"),
);
