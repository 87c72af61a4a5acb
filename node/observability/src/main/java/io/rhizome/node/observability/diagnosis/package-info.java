// SPDX-License-Identifier: Apache-2.0
/**
 * The problems of the whole mesh: this node's own, those that it sees of others, and those in the
 * reports of all sites. Depends on {@code problem}, {@code overview} and {@code sites}. Start
 * reading at {@link io.rhizome.node.observability.diagnosis.DiagnosisFeature}.
 */
@NullMarked
package io.rhizome.node.observability.diagnosis;

import org.jspecify.annotations.NullMarked;
