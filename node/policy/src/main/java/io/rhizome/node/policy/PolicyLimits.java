// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

/**
 * The size limits of policy, which every node holds in memory and which is sent as one snapshot.
 * The limits affect how stored logs are replayed: see {@link PolicyMachine#decide}.
 */
public final class PolicyLimits {
  /** The limit for one resource's JSON, in UTF-8. */
  public static final int MAX_BODY_BYTES = 32 << 10;

  /** The limit for one encoded proposal, and so for one atomic commit. */
  public static final int MAX_PROPOSAL_BYTES = 48 << 10;

  /** Changes of one proposal. */
  public static final int MAX_CHANGES = 64;

  /** Changes of the proposal that founds a mesh, which has its protection besides. */
  static final int MAX_FOUNDING_CHANGES = MAX_CHANGES + 1;

  /** Resources in all. */
  public static final int MAX_RESOURCES = 10_000;

  /** Bodies of all resources together. */
  public static final int MAX_STATE_BYTES = 8 << 20;

  /** The number of records kept for history, audit, lagging watchers and deduplication. */
  public static final int MAX_RECORDS = 1024;

  /** Bodies of all remembered records together. */
  public static final int MAX_RECORDS_BYTES = 8 << 20;

  /** The deletions of each kind that a protected mesh can prove to a node that was away. */
  public static final int MAX_TOMBSTONES = 1024;

  /** The signed proposals that a protected mesh keeps as origins, together. */
  public static final int MAX_ORIGINS_BYTES = 24 << 20;

  /** An encoded image, with its records and origins. */
  public static final int MAX_IMAGE_BYTES = 64 << 20;

  /** The proposals of one {@link Origin}. Each replacement of a key adds one. */
  public static final int MAX_ORIGIN_LINKS = 256;

  static final int MAX_PROOF_BYTES = 512;
  static final int MAX_SUBJECT_CHARS = 128;

  private PolicyLimits() {}
}
