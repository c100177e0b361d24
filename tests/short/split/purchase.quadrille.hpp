// Lets the short example's steps compile against its expanded contract.
#pragma once

#include "purchase/order.quadrille.hpp"
#include "purchase/other_types.pb.h"
#include "purchase/payment.quadrille.hpp"
#include "purchase/shipping.quadrille.hpp"
