// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.problem;

import java.util.Locale;

/** The kinds of problem that this release reports, each with its usual severity and its cause. */
public enum ProblemKind {
  NODE_ABSENT(Severity.WARNING, "an enrolled node is away"),
  SITE_ABSENT(Severity.CRITICAL, "all nodes of a site are away; this replaces their `node-absent`"),
  SITE_CUT_OFF(
      Severity.CRITICAL,
      "this node reaches fewer than half of the sites, or half of them and at most half of"
          + " the nodes"),
  NODE_PAUSED(Severity.INFO, "the node was paused with `rhizome node pause`"),
  NODE_REVOKED(Severity.CRITICAL, "the node's key is revoked"),
  NODE_CLONED(
      Severity.CRITICAL,
      "in the last ten minutes, two machines have run with one node's key, as after a disk was copied"),
  NODE_OUTDATED(
      Severity.CRITICAL,
      "a node runs a release that [cannot work beside this one](upgrading.md#from-05-or-older), or the previous one after the upgrade was [finished](upgrading.md#finish-the-upgrade)"),

  MODEL_DOWN(Severity.CRITICAL, "no node that is up has a model, or its current version"),
  MODEL_SHORT(Severity.WARNING, "a model has fewer copies than its placement asks for"),
  ENGINE_DOWN(
      Severity.WARNING,
      "an attached engine has been unreachable, silent, locked or stuck for 5 s, or loading for 15 minutes; critical if no other engine serves one of its models"),
  VERSION_CONFLICT(
      Severity.WARNING,
      "two different models have the same name and version, or an engine has [other weights or vectors](engines.md#different-weights-under-one-name) than its name keeps"),
  VERSION_BEHIND(
      Severity.WARNING,
      "a site answers with an old [version](models.md#upgrades) of a model, because it lacks the one that the mesh has switched to"),
  OLLAMA_UNREADABLE(
      Severity.WARNING,
      "a peer asked for a model of the node's Ollama, whose [files](ollama.md#ollama-under-its-own-account) the node cannot read"),
  OLLAMA_COPY(Severity.WARNING, "the node failed to copy a model into its Ollama for a Placement"),
  STORE_FULL(Severity.WARNING, "the node's store of models has no room"),
  PLACEMENT_RULE(
      Severity.WARNING, "the node lacks the rule that a Placement names, or the rule fails"),
  GPU_UNUSED(
      Severity.WARNING,
      "a model runs on the CPU, because it failed on the node's [GPU](gpus.md#if-a-model-runs-on-the-cpu) or the driver fails; only info if the GPU is not set up or has no room"),
  CONVERSION_OUTDATED(
      Severity.WARNING,
      "an older release [converted](upgrading.md#from-06-to-07) a model of tables, which refuses the rows that it may answer wrongly; or a stored model has a vectorizer of ASCII words"),
  MODEL_UNTRUSTED(Severity.WARNING, "a revoked operator signed a model of the node"),

  ROLLOUT_REVERTED(Severity.WARNING, "a rollout was reverted"),
  ROLLOUT_UNAPPROVED(Severity.INFO, "a rollout waits for the approval of a wave"),

  UPGRADE_FAILED(
      Severity.WARNING,
      "a node went back to the release before, so the [upgrade](releases.md) has stopped"),
  UPGRADE_BLOCKED(
      Severity.WARNING,
      "a node cannot get the new release, or the upgrade has long waited for a node"),
  UPGRADE_UNFINISHED(
      Severity.INFO,
      "every node runs this release, and the upgrade is not [finished](upgrading.md#finish-the-upgrade)"),

  CERTIFICATE_EXPIRY(
      Severity.WARNING,
      "the certificate of a public port expires soon, or [cannot be renewed](operating.md#renewal); critical once it has expired"),
  CERTIFICATE_ADDRESS(
      Severity.WARNING,
      "that certificate lacks the host that the node is set to advertise, or both its address and its stable name"),
  CERTIFICATE_AUTHORITY(
      Severity.WARNING,
      "that certificate is from a CA that has been replaced, or the node has none from the mesh's CA"),

  DISK_FULL(
      Severity.WARNING,
      "less than 5 GiB and less than a tenth of the disk is free; critical below 100 MiB, or if the node's state cannot be written, as on a read-only disk; also a warning if only its history or the summary of its job store cannot be written"),
  STATE_LOST(
      Severity.WARNING,
      "a [file of the node](state.md) is damaged, and neither its second copy nor a peer can replace it"),
  LINK_CAP(Severity.WARNING, "a link or an uplink has spent its monthly cap"),
  LINK_BUDGET(
      Severity.WARNING,
      "the background traffic of a priced site has exceeded its [budget](links.md#the-budget) for half an hour"),
  LINK_BROKEN(
      Severity.WARNING,
      "for 30 s, a node has reached another only through relays although they had a link, or on connections that the other opens"),
  WAY_ENDS(
      Severity.WARNING,
      "for 30 s, no permitted [path](paths.md#where-a-path-ends) of up to eight links has led to a member; critical at once if members are away together with their relay"),
  LINK_BLOCKED(
      Severity.WARNING,
      "a node has answered gossip for 30 s, while no path has carried a call to it"),
  LINK_STALLED(
      Severity.WARNING,
      "a link passes gossip and stalls calls, as one does that drops packets above its MTU"),
  PROXY_FAILING(
      Severity.WARNING,
      "the node reaches its voters neither directly nor through its [proxy](outbound.md#nodes-behind-a-proxy)"),
  POWER_UNKNOWN(Severity.INFO, "the site has a power budget, and the node no sensor"),
  LIMIT_NEAR(
      Severity.WARNING,
      "the mesh has used 80% of a [limit of size](fleet.md#limits); critical from 95%"),
  NODE_LIMIT_NEAR(
      Severity.WARNING,
      "the node has used 80% of one of its own [limits of size](fleet.md#limits); critical from 95%, but only info for its history"),
  RELAY_FULL(
      Severity.WARNING,
      "the node relays 80% of the connections that [it may](fleet.md#limits); critical from 95%"),
  POLICY_OLD(Severity.WARNING, "the confirmation of the node's policy is two minutes late"),
  POLICY_FROZEN(
      Severity.WARNING,
      "a voter is [revoked](revocations.md#without-a-majority) or was [restored](policy-recovery.md#the-voters-were-restored-from-a-backup), and those in reach are not a majority"),
  POLICY_REFUSED(
      Severity.CRITICAL,
      "in the last half hour, a voter sent the node policy that [nobody signed, or that is older](protection.md#if-a-node-refuses-policy) than its own"),
  POLICY_UNPROTECTED(
      Severity.WARNING,
      "an earlier release left the mesh [unprotected](protection.md#protect-an-older-mesh), so it refuses most changes of policy"),
  REVOCATION_UNCOMMITTED(
      Severity.WARNING,
      "for a minute with the voters in reach, a node has obeyed a [revocation](revocations.md#if-policy-lacks-a-revocation) that they cannot commit by themselves"),
  MESH_KEY_EXPOSED(
      Severity.WARNING,
      "a minute after the revocation of a node or an operator, the mesh key is not replaced"),
  BUNDLE_UNFINISHED(
      Severity.WARNING,
      "the node keeps failing to get a [bundle](bundles.md) from its site, to apply its policy, or to load one of its models"),
  POLICY_INCOMPLETE(
      Severity.WARNING, "the node refuses requests, because it has no complete policy yet"),
  CLOCK_WRONG(
      Severity.WARNING,
      "a node's clock was never set, or differs from its peers' by more than two minutes"),
  JOBS_UNAVAILABLE(
      Severity.WARNING, "the site's job store does not open, or lacks a majority of its nodes"),
  JOB_LATE(
      Severity.WARNING,
      "a running job is not expected to end by its [time to finish by](jobs.md#a-time-to-finish-by)"),
  TRACES_WAITING(
      Severity.WARNING,
      "the collector has been away for a minute, or spans were lost or not written to disk in"
          + " the last 10 minutes"),
  RECEIVER_FAILING(
      Severity.WARNING,
      "a receiver does not take alerts, a node lacks its secret, or alerts were lost or not"
          + " written to disk in the last 10 minutes"),

  PIPELINE_DOWN(
      Severity.CRITICAL,
      "the source or the steps of a pipeline fail, or no node of its site may run it"),
  PIPELINE_BEHIND(
      Severity.WARNING,
      "more than a quarter of a pipeline's inputs are dropped or damaged, one has waited for 30 s, one had too many boxes for a step in the last 10 minutes, a camera's frames keep falling behind their time stamps, or its `decoder` has failed"),
  PIPELINE_DEVICE(
      Severity.WARNING,
      "a sensor's last three readings were unusable, or it is silent for twice `expectEvery`; only info if a wildcard has matched no reading yet"),
  PIPELINE_ESCALATION(
      Severity.WARNING,
      "a pipeline's latest escalation to its second model, within a minute, failed"),
  PIPELINE_QUEUE(
      Severity.WARNING,
      "a pipeline's [queue of MQTT messages](pipeline-sources.md#the-queue-of-messages) is full, cannot be written or cannot move to its owner, or messages were dropped in the last 10 minutes"),
  PIPELINE_SESSION(
      Severity.WARNING,
      "a broker lost a pipeline's [session](pipeline-sources.md#a-lost-session) in the last 10 minutes, grants only QoS 0, or keeps the session for less than a minute; only info for a longer limit"),
  PIPELINE_SINK(
      Severity.WARNING,
      "a sink does not take its results, or some are set aside; its queue is full or cannot"
          + " be written; or results were dropped or found damaged, or snapshots were too large, in the last 10 minutes"),
  FRIGATE_FAILING(Severity.WARNING, "a frame from Frigate failed within the last minute"),
  DRIFT_UNWATCHED(
      Severity.WARNING,
      "a node has had samples for drift within 15 minutes, and the first owner of its site lacks the rights, zone or security level to see them"),
  DRIFT(Severity.WARNING, "the inputs or outputs of a model have drifted at a site");

  private final Severity severity;
  private final String cause;

  ProblemKind(Severity severity, String cause) {
    this.severity = severity;
    this.cause = cause;
  }

  /** The usual severity. A single problem may have another. */
  public Severity severity() {
    return severity;
  }

  /** The condition under which the problem is reported, in Markdown, for the manual. */
  public String cause() {
    return cause;
  }

  /** The name in messages, metrics and policy, such as {@code node-absent}. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** A problem of a node, model or link. An empty {@code site} stands for the whole mesh. */
  public Problem of(String subject, String site, String summary, String remedy) {
    return new Problem(label(), subject, site, severity, summary, remedy, 0);
  }

  /** A problem of the reporting node, which fills in its own name and site. */
  public Problem ofThisNode(String summary, String remedy) {
    return of("", "", summary, remedy);
  }
}
