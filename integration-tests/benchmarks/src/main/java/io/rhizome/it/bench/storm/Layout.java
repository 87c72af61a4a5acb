// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * The places of nodes, models and services in a storm's mesh. Everything in this package names a
 * node by its host, whose first letter is its site.
 *
 * <pre>
 * site a   a1  a2  a3*   the jobs; an engine at a2
 * site b   b1  b2*       the pipeline and its broker; a pinned copy at b1
 * site c   c1            an engine
 * site d   d1            behind a NAT, and outside the residency zone; a pinned copy
 *                        * runs the last release in a storm with an odd seed
 * </pre>
 */
final class Layout {
  /** The first three are the seeds. */
  static final List<String> FOUNDERS = List.of("a1", "b1", "c1", "a2", "b2", "a3");

  static final String BEHIND_NAT = "d1";
  static final List<String> HOSTS = List.of("a1", "a2", "a3", "b1", "b2", "c1", BEHIND_NAT);
  static final Set<String> LAST_RELEASE = Set.of("a3", "b2");

  /** The founders that run this build. Their disks can fail. */
  static final List<String> NEW_FOUNDERS = List.of("a1", "a2", "b1", "c1");

  static final String JOB_SITE = "a";
  static final String PIPELINE_SITE = "b";
  static final String PIPELINE = "numbers";

  /** The language model of the mock engines that answers the short chats of clients. */
  static final String CHAT_MODEL = "talk";

  /**
   * The language model of the same engines that answers the long chats of jobs. Jobs end before the
   * clients do, so the outputs of a model that served both would drift.
   */
  static final String JOB_CHAT_MODEL = "essay";

  static final List<String> ENGINE_HOSTS = List.of("a2", "c1");

  /** A tensor model that stays where it was loaded. */
  static final String PINNED_MODEL = "pinned";

  static final List<String> PINNED_HOSTS = List.of("b1", BEHIND_NAT);

  /** A tensor model that placement moves, a rollout replaces and a route keeps from site d. */
  static final String PLACED_MODEL = "placed";

  static final int PLACED_COPIES = 3;

  /** The node to which both versions of {@link #PLACED_MODEL} are pushed. */
  static final String PUSH_HOST = "a1";

  private Layout() {}

  static String siteOf(String host) {
    return host.substring(0, 1);
  }

  static List<String> hostsAt(String site) {
    return HOSTS.stream().filter(host -> siteOf(host).equals(site)).toList();
  }

  /** Returns one of the choices at random. */
  static <T> T pick(List<T> choices, RandomGenerator random) {
    return choices.get(random.nextInt(choices.size()));
  }
}
