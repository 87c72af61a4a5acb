// SPDX-License-Identifier: Apache-2.0
/**
 * The commands that the Helm chart runs: they prepare a pod's volume, and apply a release's policy.
 * They build on {@code join}, {@code token create} and {@code apply}, and never call Kubernetes.
 * Start reading at {@link io.rhizome.node.cli.local.pod.PodPrepareCommand}.
 *
 * <p>A pod's start: {@code PodPrepareCommand} -> {@code PodKeys} and {@code ReleaseOperator} ->
 * {@code JoinCommand} -> {@code ReleaseAuthority} -> {@code PodDirectory}.
 */
@NullMarked
package io.rhizome.node.cli.local.pod;

import org.jspecify.annotations.NullMarked;
