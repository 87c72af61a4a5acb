// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import io.rhizome.v1.JobInfo;
import io.rhizome.v1.JobRequest;

/** Builds and reads the messages of the job service. */
public final class JobProtocol {
  private static final String RUNNING = "RUNNING";

  private JobProtocol() {}

  /** Returns the request that names a job. */
  public static JobRequest request(String id) {
    return JobRequest.newBuilder().setId(id).build();
  }

  /** Returns true until the job is done or cancelled. */
  public static boolean running(JobInfo job) {
    return job.getState().equals(RUNNING);
  }
}
