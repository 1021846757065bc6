// For headers that only point to the hardware.
#pragma once

namespace kube32::hardware {

class Board;
class Card;
class CardSlot;
class SlotCard;
class Claim;
class SignalCalls;
class TestLease;
struct NodeStatus;

} // namespace kube32::hardware
