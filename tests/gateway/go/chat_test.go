// An unchanged connect-go client chats through the gateway, in binary and in JSON.
package gatewaytest

import (
	"context"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"gatewaytest/chat"
	"gatewaytest/chat/chatconnect"
)

func login(t *testing.T, user string, options ...connect.ClientOption) chatconnect.ChatServiceClient {
	token, err := exec.Command("columba-gateway", "token", user).Output()
	if err != nil {
		t.Fatal(err)
	}
	authorize := connect.UnaryInterceptorFunc(func(next connect.UnaryFunc) connect.UnaryFunc {
		return func(ctx context.Context, request connect.AnyRequest) (connect.AnyResponse, error) {
			request.Header().Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
			return next(ctx, request)
		}
	})
	options = append(options, connect.WithInterceptors(authorize))
	return chatconnect.NewChatServiceClient(http.DefaultClient, os.Getenv("COLUMBA_GATEWAY"), options...)
}

func call[In, Out any](t *testing.T, method func(context.Context, *connect.Request[In]) (*connect.Response[Out], error), input *In) *Out {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	response, err := method(ctx, connect.NewRequest(input))
	if err != nil {
		t.Fatal(err)
	}
	return response.Msg
}

func awaitMessage(t *testing.T, client chatconnect.ChatServiceClient, page *chat.SyncResponse) *chat.Message {
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
		page = call(t, client.Sync, &chat.SyncRequest{Cursor: page.Cursor})
		for _, event := range page.Events {
			if event.Type == chat.EventType_EVENT_TYPE_MESSAGE {
				return event.Message
			}
		}
	}
	t.Fatal("no message arrived")
	return nil
}

func converse(t *testing.T, options ...connect.ClientOption) {
	const text = "héllo \"🕊\"\n"
	room, benName := t.Name(), t.Name()+"-ben"
	ann, ben := login(t, "ann", options...), login(t, benName, options...)
	to := &chat.SendRequest_Conversation{Conversation: room}
	call(t, ann.CreateConversation, &chat.CreateConversationRequest{
		Conversation: room, Members: []string{benName}, Kind: chat.ConversationKind_CONVERSATION_KIND_GROUP})
	start := call(t, ben.Sync, &chat.SyncRequest{})
	sent := call(t, ann.Send, &chat.SendRequest{
		Recipient: to, Content: &chat.SendRequest_Text{Text: text}, Mentions: []string{benName}, TtlSeconds: 3600})
	if got := awaitMessage(t, ben, start); got.Id != sent.MessageId || got.GetText() != text {
		t.Errorf("received %v", got)
	}
	call(t, ben.React, &chat.ReactRequest{Conversation: room, MessageId: sent.MessageId, Reaction: "👍"})
	call(t, ben.Send, &chat.SendRequest{Recipient: to, Content: &chat.SendRequest_Data{Data: []byte{0, 255}}})

	const farFuture = 1 << 45
	call(t, ben.UpdateInbox, &chat.UpdateInboxRequest{
		Conversation: room, Setting: &chat.UpdateInboxRequest_MutedUntilMs{MutedUntilMs: farFuture}})
	if inbox := call(t, ben.GetInbox, &chat.GetInboxRequest{}); inbox.Entries[0].MutedUntilMs != farFuture {
		t.Errorf("inbox %v", inbox)
	}

	read := &chat.GetHistoryRequest{Conversation: room}
	binary := call(t, login(t, "ann").GetHistory, read)
	json := call(t, login(t, "ann", connect.WithProtoJSON()).GetHistory, read)
	if !proto.Equal(binary, json) || string(json.Messages[0].GetData()) != "\x00\xff" || len(json.Messages[1].Reactions) != 1 {
		t.Errorf("history in binary %v, in JSON %v", binary, json)
	}

	_, err := login(t, "eve", options...).GetHistory(context.Background(), connect.NewRequest(read))
	var denied *connect.Error
	if !errors.As(err, &denied) || denied.Code() != connect.CodePermissionDenied || denied.Meta().Get("Columba-Error") != "NOT_A_MEMBER" {
		t.Errorf("a non-member got %v", err)
	}
}

func TestBinary(t *testing.T) { converse(t) }

func TestJSON(t *testing.T) { converse(t, connect.WithProtoJSON()) }
