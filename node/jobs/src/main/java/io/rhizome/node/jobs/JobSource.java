// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

/**
 * The origin of a job. Immutable.
 *
 * @param region the client's region, to which policy may restrict the job; empty if unknown
 * @param site the site that offloaded the job; empty if a client submitted it
 */
public record JobSource(String region, String site) {
  public static final JobSource UNKNOWN = new JobSource("", "");
}
