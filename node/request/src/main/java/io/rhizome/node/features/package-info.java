// SPDX-License-Identifier: Apache-2.0
/**
 * The top layer. Each subpackage is one feature, which plugs into the node through {@link
 * io.rhizome.node.features.Feature} and declares the parts that it uses in a subtype of {@link
 * io.rhizome.node.features.FeatureContext}. A feature may use all layers, and other features unless
 * that forms a cycle. No lower layer uses a feature.
 */
@NullMarked
package io.rhizome.node.features;

import org.jspecify.annotations.NullMarked;
