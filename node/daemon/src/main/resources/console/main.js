// SPDX-License-Identifier: Apache-2.0
// The console's frame: navigation, the shared mesh snapshot and problems, and the current view.
import { AlertsView } from "./alerts/view.js";
import { read } from "./api/client.js";
import { EventsView } from "./events/view.js";
import { JobsView } from "./jobs/view.js";
import { useKeys } from "./keys/store.js";
import { KeysView, ReadOnlyNotice } from "./keys/view.js";
import { parseMesh } from "./mesh/snapshot.js";
import { MeshView } from "./mesh/view.js";
import { ModelsView } from "./models/view.js";
import { ProblemBanner } from "./overview/problems.js";
import { OverviewView } from "./overview/view.js";
import { PipelinesView } from "./pipelines/view.js";
import { PolicyView } from "./policy/view.js";
import { RolloutsView } from "./rollouts/view.js";
import { TryView } from "./try/view.js";
import { html, render, useEffect, useErrorBoundary } from "./ui/preact.js";
import { MEDIUM_POLL_MILLIS, usePoll } from "./ui/requests.js";
import { link, useRoute } from "./ui/route.js";
import { ThemeButton } from "./ui/theme.js";
import { Problem } from "./ui/widgets.js";
import { WhyView } from "./why/view.js";

const VIEWS = [
  { name: "overview", title: "Overview", View: OverviewView },
  { name: "mesh", title: "Mesh", View: MeshView },
  { name: "models", title: "Models", View: ModelsView },
  { name: "rollouts", title: "Rollouts", View: RolloutsView },
  { name: "pipelines", title: "Pipelines", View: PipelinesView },
  { name: "events", title: "Events", View: EventsView },
  { name: "alerts", title: "Alerts", View: AlertsView },
  { name: "try", title: "Try it", View: TryView },
  { name: "why", title: "Why", View: WhyView },
  { name: "jobs", title: "Jobs", View: JobsView },
  { name: "policy", title: "Policy", View: PolicyView },
  { name: "keys", title: "Keys", View: KeysView },
];

function Console() {
  const { view, parameters } = useRoute();
  const { operator } = useKeys();
  const mesh = usePoll(() => read("admin/v1/mesh").then(parseMesh));
  const problems = usePoll(() => read("admin/v1/problems"), null, MEDIUM_POLL_MILLIS);
  const current = VIEWS.find(({ name }) => name === view) ?? VIEWS[0];
  useEffect(() => {
    document.title = `${current.title} · Rhizome`;
  }, [current]);
  return html`
    <header class="top">
      <span class="brand">
        <img src="console/icon.svg" alt="" />
        Rhizome
      </span>
      <nav aria-label="Views">
        ${VIEWS.map(
          ({ name, title }) => html`
            <a href=${link(name)} aria-current=${name === current.name && "page"}>${title}</a>
          `,
        )}
      </nav>
      <span class="row">
        ${
          operator &&
          html`
            <span class="badge good">operator</span>
          `
        }
        <a href="docs">API</a>
        <${ThemeButton} />
      </span>
    </header>
    <main>
      <${ReadOnlyNotice} />
      ${
        current.View !== OverviewView &&
        html`
          <${ProblemBanner} poll=${problems} />
        `
      }
      <${ErrorBoundary} key=${current.name}>
        <${current.View} mesh=${mesh} problems=${problems} parameters=${parameters} />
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

render(
  html`
    <${Console} />
  `,
  document.getElementById("console"),
);
