// SPDX-License-Identifier: Apache-2.0
/**
 * Runs nodes in containers, by themselves and as the pods of the Helm chart. Start reading at
 * {@link io.rhizome.it.containers.ContainersIT}.
 */
@NullMarked
package io.rhizome.it.containers;

import org.jspecify.annotations.NullMarked;
