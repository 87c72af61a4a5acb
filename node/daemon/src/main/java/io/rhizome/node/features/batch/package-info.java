// SPDX-License-Identifier: Apache-2.0
/**
 * Batch jobs: their gRPC service and routes, and the adapters between the module {@code node/jobs}
 * and the daemon, which reach the peers of the site and other sites, and run items as requests.
 * Start reading at {@link io.rhizome.node.features.batch.JobsFeature}.
 */
@NullMarked
package io.rhizome.node.features.batch;

import org.jspecify.annotations.NullMarked;
