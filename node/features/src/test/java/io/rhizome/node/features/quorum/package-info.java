// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.features.quorum;

import org.jspecify.annotations.NullMarked;
