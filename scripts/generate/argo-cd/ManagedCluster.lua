-- A cluster is never Suspended. Its status.rotation is Freeze whenever no nodes are being changed,
-- so that value does not mean that it waits for anyone.
local function whySuspended()
  return nil
end
