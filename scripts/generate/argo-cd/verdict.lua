-- The first rule that applies gives the verdict:
--   1. The object is being deleted, or its status is that of an older spec: Progressing.
--   2. Stalled is True: Degraded.
--   3. The object waits for a person to resume it: Suspended.
--   4. Reconciling is True, or Ready is not True: Progressing.
--   5. Otherwise: Healthy.
-- Argo CD does not open Lua's string library by default, so the script must not use it.
local status = obj.status or {}
local conditions = {}
for _, condition in ipairs(status.conditions or {}) do
  conditions[condition.type] = condition
end

local function isTrue(name)
  return conditions[name] ~= nil and conditions[name].status == "True"
end

if obj.metadata.deletionTimestamp ~= nil then
  return { status = "Progressing", message = "being deleted" }
end
if status.observedGeneration ~= nil and status.observedGeneration ~= obj.metadata.generation then
  return { status = "Progressing", message = "Kobe has not seen this spec yet" }
end
if isTrue("Stalled") then
  return { status = "Degraded", message = conditions.Stalled.message }
end
local suspension = whySuspended(status, conditions)
if suspension ~= nil then
  return { status = "Suspended", message = suspension }
end
if isTrue("Reconciling") then
  return { status = "Progressing", message = conditions.Reconciling.message }
end
if conditions.Ready == nil then
  return { status = "Progressing", message = "Kobe has not written a status yet" }
end
return { status = isTrue("Ready") and "Healthy" or "Progressing", message = conditions.Ready.message }
